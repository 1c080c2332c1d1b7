// What it costs to ask another datacenter, beside asking there:
//
//   between_datacenters AGENT [SECONDS]
//
// Two datacenters of one server each on this machine, so the way between them takes no time: what
// is left is what forwarding costs. Then the other one is killed and started again.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string>

#include <unistd.h>

#include "bench/datacenter_agents.hpp"
#include "bench/load_client.hpp"
#include "bench/usage.hpp"
#include "bench/yardsticks.hpp"

namespace troupe::bench {

namespace {

using clock = std::chrono::steady_clock;

constexpr int connections = 64;
constexpr int keys = 10'000;
const std::string value(100, 'v');

std::string key_of(std::uint64_t n, const std::string& query) {
  return "/v1/kv/bench/" + std::to_string(n * 7919 % keys) + query;
}

double seconds_until(const char* what, double most, const std::function<bool()>& condition) {
  const auto began = clock::now();
  const auto gone = [&] { return std::chrono::duration<double>(clock::now() - began).count(); };
  while (!condition()) {
    if (gone() > most) {
      std::fprintf(stderr, "%s: timed out after %.0f s\n", what, most);
      std::exit(1);
    }
    usleep(10'000);
  }
  return gone();
}

bool answers(int port, const std::string& target) {
  return ask_once(port, http_request("GET", target)) == 200;
}

// Another datacenter's server as the pool of all has it: 1 alive, 4 failed.
bool has_status(int port, int status) {
  const auto text = answer_to(
      port, "GET /v1/agent/members?wan=1 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  const auto member = text.find("bench.dc2");
  const auto at = text.find("\"Status\":", member);
  return member != std::string::npos && at != std::string::npos &&
         std::atoi(text.c_str() + at + 9) == status;
}

int run(const std::string& binary, double seconds) {
  const scratch_directory home;
  const agent_ports near_ports;
  const agent_ports far_ports;
  const child near = start_one_server(binary, home.path() / "near", near_ports);
  const auto start_far = [&] {
    return start_one_server(
        binary, home.path() / "far", far_ports,
        {"-datacenter=dc2", "-retry-join-wan=127.0.0.1:" + std::to_string(near_ports.wan)});
  };
  std::optional<child> far(start_far());
  milliseconds_to_write(far_ports.http);
  const auto put = [](const char* query) {
    return [query](std::uint64_t n) { return http_request("PUT", key_of(n, query), value); };
  };
  const auto get = [](const char* query) {
    return [query](std::uint64_t n) { return http_request("GET", key_of(n, query)); };
  };
  run_load({far_ports.http, connections, 3}, put(""));
  seconds_until("waiting for a route to dc2", 30,
                [&] { return answers(near_ports.http, key_of(0, "?dc=dc2")); });

  const struct {
    const char* name;
    std::function<std::string(std::uint64_t)> there;
    std::function<std::string(std::uint64_t)> from_afar;
  } kinds[] = {{"GET", get(""), get("?dc=dc2")}, {"PUT", put(""), put("?dc=dc2")}};
  for (const auto& kind : kinds) {
    const auto direct = measure({&*far}, {far_ports.http, connections, seconds}, kind.there);
    const auto forwarded =
        measure({&near, &*far}, {near_ports.http, connections, seconds}, kind.from_afar);
    print((std::string(kind.name) + " locally").c_str(), direct);
    print((std::string(kind.name) + " forwarded with ?dc=").c_str(), forwarded);
    const auto alone = run_load({far_ports.http, 1, seconds}, kind.there);
    const auto alone_forwarded = run_load({near_ports.http, 1, seconds}, kind.from_afar);
    std::printf("  added latency per %s, p50           %9.3f ms\n", kind.name,
                (alone_forwarded.percentile_us(0.5) - alone.percentile_us(0.5)) / 1000);
    std::fflush(stdout);
  }

  // While the other one is silent, and asked all the time.
  const auto writes = [&] { return run_load({near_ports.http, 1, seconds}, put("")); };
  const auto before = writes();
  far->pause();
  const child asking = child::function([&] {
    run_load({near_ports.http, connections, 3 * seconds}, get("?dc=dc2"));
  });
  const auto beside = writes();
  std::printf(
      "local PUT while the other datacenter is unresponsive, p50 and p99: %.2f x and %.2f x\n",
      beside.percentile_us(0.5) / before.percentile_us(0.5),
      beside.percentile_us(0.99) / before.percentile_us(0.99));
  std::fflush(stdout);

  far.reset();
  std::printf("killed datacenter marked failed after %9.1f s\n",
              seconds_until("waiting for failure detection", 180,
                            [&] { return has_status(near_ports.http, 4); }));
  std::fflush(stdout);
  far.emplace(start_far());
  std::printf("restarted datacenter responds after   %9.1f s\n",
              seconds_until("waiting for a route to dc2", 60,
                            [&] { return answers(near_ports.http, key_of(0, "?dc=dc2")); }));
  return 0;
}

}  // namespace

}  // namespace troupe::bench

int main(int count, char** arguments) {
  troupe::bench::check_arguments(
      count, arguments, "Pn",
      "between_datacenters AGENT [SECONDS]\n\n"
      "The cost of forwarding to another datacenter, and its failure and recovery.\n"
      "SECONDS: of each load (default: 3).");
  return troupe::bench::run(arguments[1], count > 2 ? std::atof(arguments[2]) : 3);
}
