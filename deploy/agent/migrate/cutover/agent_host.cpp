#include "deploy/agent/migrate/cutover/agent_host.hpp"

#include <cerrno>
#include <fstream>

#include <fcntl.h>
#include <fmt/format.h>
#include <re2/re2.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "actors/system/text_file.hpp"
#include "deploy/agent/node/development_directory.hpp"
#include "deploy/agent/node/preflight.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

constexpr const char* record_name = "move.json";

// The unit may name its program without a path.
result<std::string> run_unit_consul(const agent_unit& unit, std::vector<std::string> words) {
  words.insert(words.begin(), {"/usr/bin/env", unit.consul_binary()});
  auto output = cli::program_output(words);
  if (output)
    return output;
  const auto& text = output.error().detail;
  return failure{errc::failed, text.substr(text.find(": ") + 2)};
}

// `consul validate` takes no flags, so a file stands in for those that it cannot do without.
result<void> validate_in_consul(const agent_unit& unit, const agent_config& config) {
  const auto folder = development_directory::make(false);
  if (!folder)
    return folder.error();
  const auto flags = (*folder)->path() / "flags.json";
  const boost::json::object essential{{"data_dir", config.data_dir},
                                      {"bind_addr", config.bind_addr},
                                      {"advertise_addr", config.advertise_addr},
                                      {"datacenter", config.datacenter},
                                      {"server", config.server}};
  auto words = config.config_paths;
  words.insert(words.begin(), "validate");
  words.push_back(flags);
  const auto written = storage::write_durably(flags, boost::json::serialize(essential));
  const auto valid = written ? run_unit_consul(unit, words) : written.error();
  return valid ? result<void>() : valid.error();
}

bool may_anyone_run(const fs::path& program) {
  std::error_code ignored;
  for (auto path = program; path != path.root_path(); path = path.parent_path()) {
    if ((fs::status(path, ignored).permissions() & fs::perms::others_exec) == fs::perms::none)
      return false;
  }
  return true;
}

}  // namespace

std::optional<agent_program> parse_program(std::string_view text) {
  for (const auto each : {agent_program::consul, agent_program::troupe}) {
    if (text == flag_value_of(each))
      return each;
  }
  return std::nullopt;
}

const char* flag_value_of(agent_program which) {
  return which == agent_program::consul ? "consul" : "troupe";
}

result<boost::json::value> read_briefly(cli::api_client client, const std::string& path) {
  cli::attention limit;
  limit.wait_at_most(std::chrono::seconds{3});
  client.mind(&limit);
  const auto response = client.quiet().request("GET", path);
  if (response && response->status != 200)
    return failure{response->status == 403 ? errc::forbidden : errc::failed,
                   fmt::format("status {}: {}", response->status, response->body)};
  return response ? cli::parse_json(response->body) : response.error();
}

result<agent_host> agent_host::open(const std::string& unit) {
  auto opened = agent_unit::open(unit);
  if (!opened)
    return opened.error();
  if (::geteuid() != 0)
    return failure{errc::forbidden, "only root can switch a unit"};
  // The unit's file is locked, so that a dry run creates nothing.
  storage::owned_descriptor lock(::open(opened->path().c_str(), O_RDONLY | O_CLOEXEC));
  if (!lock.valid() || ::flock(lock.value(), LOCK_EX) != 0)
    return storage::file_failure(errno, "locking", opened->path());
  agent_host host(*std::move(opened), std::move(lock));
  auto record = read_record(host.unit);
  if (!record)
    return record.error();
  host.record = *std::move(record);
  if (const auto read = host.read_process(); !read)
    return read.error();
  return host;
}

result<boost::json::object> agent_host::read_record(const agent_unit& unit) {
  const auto file = unit.state_folder() / record_name;
  if (std::error_code error; !fs::exists(file, error) && !error)
    return boost::json::object();
  const auto text = actors::read_file(file);
  auto record = text ? cli::parse_object(*text) : text.error();
  if (!record)
    return failure{errc::io, "cannot read " + file.string() + ": " + record.error().detail};
  return record;
}

result<void> agent_host::read_process() {
  const auto running = unit.main_pid();
  if (!running)
    return running.error();
  pid = *running;
  arguments_ = cli::strings_in(record, "Arguments");
  directory_ = cli::text_at(record, "Directory");
  if (arguments_.empty() && pid != 0) {
    std::ifstream words(fmt::format("/proc/{}/cmdline", pid));
    for (std::string word; std::getline(words, word, '\0');) {
      // A move's own flags stay in the process after they have left the unit.
      if ((word == "agent" || !arguments_.empty()) && !word.starts_with("-bootstrap-snapshot="))
        arguments_.push_back(word);
    }
    std::error_code ignored;
    directory_ = fs::read_symlink(fmt::format("/proc/{}/cwd", pid), ignored);
  }
  if (!directory_.empty() && ::chdir(directory_.c_str()) != 0)
    return storage::file_failure(errno, "entering", directory_);
  return {};
}

result<agent_config> agent_host::config() const {
  if (arguments_.empty())
    return failure{errc::unavailable, unit.name() + " is not running"};
  auto parsed = parse_agent_command_line({arguments_.begin() + 1, arguments_.end()});
  if (parsed)
    parsed->data_dir = fs::absolute(parsed->data_dir);
  return parsed;
}

result<cli::api_client> agent_host::api_of(const agent_config& config,
                                           const cli::api_client& client) {
  const auto address_in = [](const std::vector<std::string>& all, int port, const char* scheme) {
    for (const auto& each : all) {
      if (each.starts_with("unix://"))
        return each;
      if (port > 0)
        return scheme + messages::host_port(each == "0.0.0.0" || each == "::" ? "127.0.0.1" : each,
                                            std::to_string(port));
    }
    return std::string();
  };
  auto address = address_in(config.addresses.http, config.ports.http, "http://");
  if (address.empty())
    address = address_in(config.addresses.https, config.ports.https, "https://");
  if (address.empty())
    return failure{errc::bad_request, "the agent has no HTTP or HTTPS listener"};
  return with_flags(client, {"-http-addr=" + address});
}

result<std::string> agent_host::consul_version() const {
  const auto text = run_unit_consul(unit, {"version"});
  std::string version;
  if (text && text->find("troupe") == std::string::npos &&
      RE2::PartialMatch(*text, R"(^Consul v(\d+\.\d+\.\d+))", &version)) {
    const auto release = versions::parse_release(version);
    return release.series() > versions::newest ? versions::newest.text() : version;
  }
  return failure{errc::bad_request, fmt::format("{}, which {} names, is missing or is not Consul",
                                                unit.consul_binary(), unit.name())};
}

void agent_host::check_program(agent_program target, const agent_config& config,
                               findings& found) const {
  if (const auto version = consul_version(); !version)
    return found.add({severity::blocker, "unit", version.error().detail,
                      "Install Consul's program there, for the way back."});
  if (target == agent_program::consul) {
    if (const auto valid = validate_in_consul(unit, config); !valid)
      found.add(
          {severity::blocker, "configuration", "Consul would not start: " + valid.error().detail,
           "Remove the settings that only troupe has, after replacing any that restrict access."});
    return;
  }
  if (!may_anyone_run(own_program_path()))
    found.add({severity::blocker, "unit", "The unit's user may not run " + own_program_path() + ".",
               "Install troupe in a directory such as /usr/bin or /opt."});
  const auto valid = preflight_lists(config);
  check_configuration(valid ? result<agent_config>(config) : valid.error(), {}, found);
}

result<void> agent_host::save_record() {
  record["Arguments"] = boost::json::value_from(arguments_);
  record["Directory"] = directory_;
  const auto folder = unit.state_folder();
  for (const auto& each : {folder.parent_path(), folder}) {
    if (::mkdir(each.c_str(), S_IRWXU) != 0 && errno != EEXIST)
      return storage::file_failure(errno, "creating", each);
    if (auto synced = storage::sync_directory(each.parent_path()); !synced)
      return synced;
  }
  return storage::write_durably(folder / record_name, boost::json::serialize(record));
}

result<void> agent_host::remove_record() {
  const auto file = unit.state_folder() / record_name;
  if (::unlink(file.c_str()) != 0)
    return storage::file_failure(errno, "removing", file);
  record.clear();
  return storage::sync_directory(unit.state_folder());
}

}  // namespace troupe::agent::migrate
