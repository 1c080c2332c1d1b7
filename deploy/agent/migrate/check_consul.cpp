#include "deploy/agent/migrate/check_consul.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <fmt/format.h>

#include "deploy/agent/migrate/export/export_files.hpp"
#include "deploy/agent/node/development_directory.hpp"
#include "gateway/cli/commands/system_program.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent::migrate {

namespace {

// A failure has the program's output.
messages::result<std::string> run_consul(const std::string& binary,
                                         std::vector<std::string> words) {
  words.insert(words.begin(), {"/usr/bin/timeout", "--foreground", "600", binary});
  auto output = gateway::cli::program_output(words);
  if (output)
    return output;
  const auto& text = output.error().detail;
  return messages::failure{output.error().code, text.substr(text.find(": ") + 2)};
}

// 0: there is none.
std::uint16_t unused_loopback_port() {
  boost::asio::io_context io;
  boost::asio::ip::tcp::socket socket(io);
  boost::system::error_code error;
  if (socket.open(boost::asio::ip::tcp::v4(), error) ||
      socket.bind({boost::asio::ip::address_v4::loopback(), 0}, error))
    return 0;
  return socket.local_endpoint(error).port();
}

// Consul deletes peers.json once it has loaded the state. That file also replaces the real voters,
// so this server contacts nobody. It then exits, because it cannot write its PID file.
messages::result<void> load_in_consul(const std::string& binary, const exported_state& state) {
  const auto folder = development_directory::make(false);
  const auto written = folder ? write_consul_directory(state, (*folder)->path()) : folder.error();
  if (!written)
    return written.error();
  const auto raft = (*folder)->path() / "raft";
  const auto port = unused_loopback_port();
  const auto peers = fmt::format(R"([{{"id": "absent", "address": "127.0.0.1:{}"}}])", port);
  for (const auto* name : {"peers.info", "peers.json"}) {
    if (auto done = storage::write_durably(raft / name, peers); !done)
      return done;
  }
  const auto settings = fmt::format(
      "-hcl=disable_update_check = true acl {{ enabled = true default_policy = \"deny\" }} ports "
      "{{ server = {} serf_lan = {} serf_wan = -1 http = -1 dns = -1 grpc_tls = -1 }}",
      port, unused_loopback_port());
  const auto ran = run_consul(binary, {"agent", "-server", "-node=check", "-bind=127.0.0.1",
                                       "-log-level=error", "-log-json", "-pid-file=/dev/null/none",
                                       "-data-dir=" + (*folder)->path().string(), settings});
  if (std::error_code error; !std::filesystem::exists(raft / "peers.json", error) && !error)
    return {};
  return messages::failure{messages::errc::failed, ran ? *ran : ran.error().detail};
}

}  // namespace

void check_with_consul(const std::string& binary, const exported_state& state,
                       const std::vector<std::string>& paths, findings& found) {
  const auto version = run_consul(binary, {"version"});
  if (!version || version->find("troupe") != std::string::npos || !version->starts_with("Consul v"))
    return found.add({paths.empty() ? severity::warning : severity::unchecked, "consul",
                      binary + " is missing or is not Consul, so it has tried neither the export "
                               "nor the configuration.",
                      "Give -consul-binary."});
  // It would drop the fields that it does not know, also those that restrict access.
  if (const auto own = versions::parse_release(version->substr(version->find('v') + 1));
      own < state.version)
    return found.add({severity::blocker, "consul",
                      fmt::format("{} is Consul {}, but the export is for {}.", binary, own.text(),
                                  state.version.text()),
                      "Give -consul-version=" + own.text() + ", or another -consul-binary."});
  if (const auto loaded = load_in_consul(binary, state); !loaded)
    found.add({severity::blocker, "consul",
               "Consul did not load the export: " + loaded.error().detail,
               "Correct or delete the record that it names."});
  auto words = paths;
  words.insert(words.begin(), "validate");
  if (const auto valid = paths.empty() ? version : run_consul(binary, words); !valid)
    found.add(
        {severity::blocker, "configuration", "Consul would not start: " + valid.error().detail,
         "Remove the settings that only troupe has, after replacing any that restrict access."});
}

}  // namespace troupe::agent::migrate
