#include "deploy/agent/migrate/cutover/agent_unit.hpp"

#include <cstdlib>
#include <sstream>

#include <fmt/format.h>
#include <sys/stat.h>

#include "actors/system/text_file.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

constexpr const char* program_drop_in = "zz-troupe.conf";
constexpr const char* hold_drop_in = "zz-troupe-hold.conf";
constexpr std::string_view troupe_heading =
    "# Runs troupe in place of Consul. To go back, see `troupe migrate -help`.\n";

// `systemctl stop` and `restart`, and an automatic restart too, would also stop every unit that
// requires this one.
constexpr const char* kill_script = R"(
  tries=0
  while state=$(systemctl show -p SubState -- "$1") || exit; do
    case ${state#*=} in
      dead|failed) break ;;
      auto-restart*) systemctl stop --no-block -- "$1" ;;
      *) systemctl kill --kill-who=main --signal=KILL -- "$1" 2>/dev/null ;;
    esac
    [ $((tries += 1)) -lt 3000 ] || { echo "$1 does not stop"; exit 1; }
    sleep 0.02
  done
)";
// Clears the unit's start limit too.
constexpr const char* start_script = R"(
  systemctl reset-failed -- "$1" 2>/dev/null
  systemctl start --no-block -- "$1"
)";

result<std::string> run_system_tool(const std::string& name, std::vector<std::string> words) {
  const auto path = gateway::cli::find_program(name, "/usr/bin:/bin");
  if (path.empty())
    return failure{errc::bad_request, name + " is not installed"};
  words.insert(words.begin(), path);
  return gateway::cli::program_output(words);
}

// An empty text removes the file.
result<void> set_drop_in(const fs::path& file, const std::string& text) {
  std::error_code error;
  if (text.empty() && !fs::remove(file, error) && !error)
    return {};
  if (!text.empty())
    fs::create_directories(file.parent_path(), error);
  if (error)
    return storage::file_failure(error.value(), "writing", file);
  if (text.empty())
    return storage::sync_directory(file.parent_path());
  auto written = storage::write_durably(file, text);
  ::chmod(file.c_str(), S_IRUSR | S_IWUSR | S_IRGRP | S_IROTH);  // or systemd warns
  return written ? storage::sync_directory(file.parent_path().parent_path()) : written;
}

}  // namespace

std::string own_program_path() {
  std::error_code ignored;
  const auto path = fs::read_symlink("/proc/self/exe", ignored);
  // In the tarball, that is the loader, which its launcher starts.
  return fs::exists(path.parent_path() / "troupe.elf", ignored)
             ? path.parent_path().parent_path() / "bin/troupe"
             : path;
}

result<agent_unit> agent_unit::open(const std::string& name) {
  if (std::error_code ignored; !fs::is_directory("/run/systemd/system", ignored))
    return failure{errc::bad_request,
                   "this host does not run systemd; see \"Without systemd\" in the manual's "
                   "migration reference"};
  agent_unit unit;
  unit.name_ = name;
  auto found = unit.properties("Id,LoadState,FragmentPath,DropInPaths");
  if (!found)
    return found.error();
  if (const auto& state = (*found)["LoadState"]; state != "loaded")
    return failure{errc::bad_request,
                   fmt::format("the unit {} is {}; name the agent's with -unit", name, state)};
  unit.name_ = (*found)["Id"];
  unit.path_ = (*found)["FragmentPath"];
  std::vector<std::string> texts;
  std::istringstream paths(unit.path_ + " " + (*found)["DropInPaths"]);
  for (std::string path; paths >> path;) {
    // systemd lists a deleted file until its next reload.
    if (std::error_code error; path == unit.drop_in(program_drop_in) ||
                               path == unit.drop_in(hold_drop_in) ||
                               (!fs::exists(path, error) && !error))
      continue;
    auto text = actors::read_file(path);
    if (!text)
      return text.error();
    if (text->find("ExecStart=") != std::string::npos && !texts.empty() &&
        fs::path(path).filename() > program_drop_in)
      return failure{errc::conflict,
                     fmt::format("{} would override {}; rename it", path, program_drop_in)};
    texts.push_back(*std::move(text));
  }
  auto command = find_start_command(texts);
  if (!command)
    return failure{errc::bad_request,
                   fmt::format("cannot switch {}: {}", unit.name_, command.error().detail)};
  unit.command_ = *std::move(command);
  return unit;
}

result<std::map<std::string, std::string>> agent_unit::properties(const char* names) const {
  const auto text = run_system_tool("systemctl", {"show", "-p", names, "--", name_});
  if (!text)
    return text.error();
  std::map<std::string, std::string> found;
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);)
    found[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
  return found;
}

fs::path agent_unit::state_folder() const {
  return fs::path("/var/lib/troupe-migration") / name_;
}

fs::path agent_unit::drop_in(const char* file) const {
  return fs::path("/etc/systemd/system") / (name_ + ".d") / file;
}

agent_program agent_unit::program() const {
  return storage::read_small_file(drop_in(program_drop_in)).starts_with(troupe_heading)
             ? agent_program::troupe
             : agent_program::consul;
}

bool agent_unit::has_flag(const std::string& flag) const {
  const auto text = actors::read_file(drop_in(program_drop_in));
  return text && text->find(" \"" + flag + '"') != std::string::npos;
}

result<int> agent_unit::main_pid() const {
  auto found = properties("MainPID");
  if (!found)
    return found.error();
  return static_cast<int>(std::strtol((*found)["MainPID"].c_str(), nullptr, 10));
}

result<void> agent_unit::check_started() const {
  auto found = properties("SubState,Job,NRestarts");
  if (!found)
    return found.error();
  const auto& state = (*found)["SubState"];
  const bool is_down = (state == "dead" || state == "failed") && (*found)["Job"].empty();
  if (!is_down && !state.starts_with("auto-restart") &&
      std::strtol((*found)["NRestarts"].c_str(), nullptr, 10) < 2)
    return {};
  const auto log = run_system_tool("journalctl", {"--no-pager", "-ocat", "-n8", "-u", name_});
  return failure{errc::failed,
                 fmt::format("{} has exited. Its journal ends with:\n{}", name_, log ? *log : "")};
}

std::string agent_unit::program_text(agent_program which,
                                     const std::vector<std::string>& flags) const {
  if (which == agent_program::troupe)
    return std::string(troupe_heading) + command_.with(own_program_path(), flags);
  return flags.empty() ? "" : command_.with(command_.program, flags);
}

std::string agent_unit::describe(agent_program which, const std::vector<std::string>& flags) const {
  const auto text = program_text(which, flags);
  const auto file = drop_in(program_drop_in).string();
  return text.empty() ? fmt::format("remove {}\n", file) : fmt::format("write {}:\n{}", file, text);
}

result<void> agent_unit::configure(agent_program which, const std::vector<std::string>& flags,
                                   bool is_held) const {
  const auto written = set_drop_in(drop_in(program_drop_in), program_text(which, flags));
  return written ? hold(is_held) : written;
}

result<void> agent_unit::hold(bool is_held) const {
  const auto text = fmt::format(
      "# Keeps a killed agent stopped until `troupe migrate` starts it.\n"
      "[Unit]\nConditionPathExists=!{}\n[Service]\nRestartPreventExitStatus=SIGKILL\n",
      (state_folder() / "stopped").string());
  const auto written = set_drop_in(drop_in(hold_drop_in), is_held ? text : "");
  const auto loaded = written ? run_system_tool("systemctl", {"daemon-reload"}) : written.error();
  return loaded ? result<void>() : loaded.error();
}

// In a session of its own, so that no signal to this command leaves the agent stopped.
result<void> agent_unit::kill_and(const char* then) const {
  const auto ran = run_system_tool(
      "setsid", {"--wait", "/bin/sh", "-c", std::string(kill_script) + then, "sh", name_});
  return ran ? result<void>() : ran.error();
}

result<void> agent_unit::stop() const {
  const auto marked = storage::write_durably(state_folder() / "stopped", "");
  return marked ? kill_and("") : marked;
}

result<void> agent_unit::restart() const {
  return kill_and(start_script);
}

result<void> agent_unit::start() const {
  const auto released = set_drop_in(state_folder() / "stopped", "");
  const auto ran =
      released ? run_system_tool("sh", {"-c", start_script, "sh", name_}) : released.error();
  return ran ? result<void>() : ran.error();
}

result<void> agent_unit::detach_step(const std::string& request) const {
  const auto file = state_folder() / "detached.json";
  const auto written = storage::write_durably(file, request + "\n");
  const auto ran = written ? run_system_tool("systemd-run",
                                             {"--collect", "-pStandardInput=file:" + file.string(),
                                              "--", own_program_path(), "migrate", "step"})
                           : written.error();
  return ran ? result<void>() : ran.error();
}

}  // namespace troupe::agent::migrate
