// gossip_scale: how well failure detection works, at any size and settings, in virtual time.
#include <atomic>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "bench/gossip_scale/live/live_command.hpp"
#include "bench/gossip_scale/paper_command.hpp"
#include "bench/gossip_scale/report/report_command.hpp"
#include "bench/gossip_scale/simulate_command.hpp"
#include "bench/gossip_scale/tune/tune_command.hpp"

namespace {

std::atomic<bool> stop{false};

// The first one lets whole runs be reported; the second ends the process as usual.
void on_interrupt(int signal) {
  stop = true;
  std::signal(signal, SIG_DFL);
}

bool is_help_flag(const std::string& word) {
  return word == "-h" || word == "-help" || word == "--help";
}

using command = int (*)(const std::vector<std::string>&, const std::atomic<bool>&);
const std::map<std::string, command> commands = {
    {"report", troupe::gossip_scale::report_command},
    {"tune", troupe::gossip_scale::tune_command},
    {"simulate", troupe::gossip_scale::simulate_command},
    {"paper", troupe::gossip_scale::paper_command},
#ifdef GOSSIP_SCALE_LIVE
    {"live", troupe::gossip_scale::live_command},
#endif
};

}  // namespace

int main(int argc, char** argv) {
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGTERM, on_interrupt);
  const std::vector<std::string> args(argv + 1, argv + argc);
  const bool wants_help = !args.empty() && args.size() <= 2 && is_help_flag(args.back());
  if (const auto found = commands.find(args.empty() ? "" : args.front()); found != commands.end()) {
    const int status = found->second({args.begin() + 1, args.end()}, stop);
    return wants_help ? 0 : status;
  }
  const auto name = std::filesystem::path(argv[0]).filename();
  std::fprintf(
      wants_help ? stdout : stderr,
      "usage: %s report|tune|simulate|paper|live [options]\n"
      "  report    compare Consul, SWIM, Lifeguard and troupe for a pool, as an HTML page\n"
      "  tune      find gossip_lan or gossip_wan settings for a pool\n"
      "  simulate  run one scenario in virtual time\n"
      "  paper     repeat the Lifeguard paper's experiments\n"
      "  live      run real members over UDP and TCP (only with bench/gossip_scale/run)\n"
      "Run %s COMMAND -help for the options.\n",
      name.c_str(), name.c_str());
  return wants_help ? 0 : 2;
}
