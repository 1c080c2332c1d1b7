// What comparing state hashes costs writes:
//
//   state_checks AGENT [SECONDS]
//
// KV PUT over 64 connections at the leader of three servers that hold 100,000 keys: with
// state_check_interval off, and at one second, which is 300 times as often as by default. The two
// alternate, so that changes in the machine's speed affect both.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "bench/datacenter_agents.hpp"
#include "bench/kept_connection.hpp"
#include "bench/load_client.hpp"
#include "bench/usage.hpp"
#include "bench/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int connections = 64;
constexpr std::uint64_t keys = 100'000;
constexpr int rounds = 6;

std::string put_request(std::uint64_t n) {
  return http_request("PUT", "/v1/kv/app/" + std::to_string(n), std::string(100, 'v'));
}

measured measure_puts(const std::string& binary, const std::string& interval, double seconds) {
  const scratch_directory scratch;
  datacenter all(binary, scratch.path(),
                 "telemetry { prometheus_retention_time = \"10m\" }\nstate_check_interval = \"" +
                     interval + "\"");
  all.start_all();
  all.wait_until_all_know_the_leader();
  const int port = all.port(all.leader());
  std::uint64_t written = 0;
  while (written < keys)
    measure(all.processes(), {port, connections, 1},
            [&](std::uint64_t /*n*/) { return put_request(written++ % keys); });
  auto result = measure(all.processes(), {port, connections, seconds},
                        [](std::uint64_t n) { return put_request(n % keys); });
  if (result.load.errors != 0 || result.load.answers == 0)
    give_up("a PUT failed");
  const auto metrics = answer_to(
      port,
      "GET /v1/agent/metrics?format=prometheus HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  if ((metrics.find("raft_state_check_hash") != std::string::npos) == (interval == "0s"))
    give_up("the leader did not hash its state as configured");
  return result;
}

void compare(const std::string& binary, double seconds) {
  std::vector<double> ratios;
  for (int round = 0; round < rounds; ++round) {
    const auto without = measure_puts(binary, "0s", seconds);
    const auto with = measure_puts(binary, "1s", seconds);
    print("KV PUT without state checks", without);
    print("KV PUT, state_check_interval 1s", with);
    ratios.push_back(with.load.rate() / without.load.rate());
  }
  std::printf("  write throughput, median of ratios %.3f x (target: at least 0.97)\n",
              median(ratios));
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(argc, argv, "Pn",
                                 "state_checks AGENT [SECONDS]\n\n"
                                 "What comparing state hashes costs the writes of three servers.\n"
                                 "SECONDS: of each load (default: 15).");
  troupe::bench::compare(argv[1], argc > 2 ? std::atof(argv[2]) : 15);
  return 0;
}
