// Many who ask the same, and many of what is asked for:
//
//   many AGENT [BEFORE [INSTANCES]]
//
// What a list of healthy instances costs beside a KV GET; how soon 10,000 who watch one thing know
// of a change; what a large catalog takes, and a large service in DNS. Beside another build of the
// agent, if one is given, in the same run.
#include <chrono>
#include <cstdio>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <sys/resource.h>

#include "bench/support/child_process.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/dns_load.hpp"
#include "bench/support/kept_connection.hpp"
#include "bench/support/load_client.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/watchers.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int watchers = 10'000;
constexpr int watched_rows = 50;
constexpr int names = 3'500;
constexpr int nodes = 10'000;
constexpr int large_service = 1'000;
const std::string any_connections = "-hcl=limits { http_max_conns_per_client = 0 }";

// A line for each figure; one that the other build has too stands beside that.
void tell(const std::string& what, double figure, const std::string& unit) {
  static std::map<std::string, double> before;
  std::printf("  %-58s %9.2f %-12s", what.c_str(), figure, unit.c_str());
  if (const auto [known, is_new] = before.try_emplace(what + unit, figure); !is_new)
    std::printf(" %9.2f for BEFORE, ratio %.3f", known->second, figure / known->second);
  std::printf("\n");
  std::fflush(stdout);
}

std::string registration(const std::string& service, int instance,
                         const std::string& version = "1") {
  const auto id = service + "-" + std::to_string(instance);
  const int node = instance % nodes;
  const auto address = "10.0." + std::to_string(node / 250) + "." + std::to_string(node % 250 + 1);
  return http_request(
      "PUT", "/v1/catalog/register",
      R"({"Node":"node-)" + std::to_string(node) + R"(","Address":")" + address +
          R"(","SkipNodeUpdate":false,"Service":{"Service":")" + service + R"(","ID":")" + id +
          R"(","Port":80,"Tags":["blue","v1"],"Meta":{"version":")" + version +
          R"("}},"Check":{"CheckID":"c-)" + id + R"(","ServiceID":")" + id +
          R"(","Name":"http","Status":"passing","Output":"HTTP GET http://10.0.0.1/: 200 OK"}})");
}

// By a few at a time.
void write_many(int port, int count, const std::function<std::string(int)>& request) {
  constexpr int at_a_time = 32;
  std::vector<std::jthread> clients;
  for (int first = 0; first < at_a_time; ++first)
    clients.emplace_back([=, &request] {
      const kept_connection one(port);
      for (int i = first; i < count; i += at_a_time)
        one.ask(request(i));
    });
}

void ask_the_same(const child& agent, int port) {
  kept_connection(port).ask(http_request("PUT", "/v1/kv/a", std::string(100, 'v')));
  write_many(port, 3, [](int i) { return registration("web", i); });
  const auto get = [&](const std::string& path) {
    return measure({&agent}, {port, 64, 0.5},
                   [&](std::uint64_t) { return http_request("GET", path); })
        .cpu_us;
  };
  std::vector<double> key_us;
  std::vector<double> ratios;
  for (int turn = 0; turn < 5; ++turn) {
    key_us.push_back(get("/v1/kv/a"));
    ratios.push_back(get("/v1/health/service/web") / key_us.back());
  }
  tell("KV GET", median(key_us), "us CPU");
  tell("/v1/health/service/web, 3 instances", median(ratios), "x a KV GET");
}

void tell(const std::string& what, const watch_report& report) {
  tell("10,000 watchers, " + what + ": all notified", report.told_ms, "ms");
  tell("10,000 watchers, " + what + ": per watcher", report.cpu_us, "us CPU");
}

watch_report watch_service(const child& agent, int port, const std::string& query = {}) {
  write_many(port, watched_rows, [](int i) { return registration("watched", i); });
  return watch(agent, {port, watchers, "/v1/health/service/watched?" + query, [](int round) {
                         return registration("watched", 0, std::to_string(round + 2));
                       }});
}

watch_report watch_folder(const child& agent, int port) {
  const auto put = [](int key, const std::string& value) {
    return http_request("PUT", "/v1/kv/watched/" + std::to_string(key), value);
  };
  write_many(port, watched_rows, [&](int i) { return put(i, std::string(100, 'v')); });
  return watch(agent, {port, watchers, "/v1/kv/watched/?recurse&",
                       [&](int round) { return put(round, "changed"); }});
}

void fill_catalog(const child& agent, int port, int instances) {
  const auto cpu = agent.cpu_seconds();
  write_many(port, instances,
             [](int i) { return registration("s" + std::to_string(i % names), i); });
  const auto all = std::to_string(instances) + " instances";
  tell(all + ", registration over HTTP", (agent.cpu_seconds() - cpu) * 1e6 / instances, "us CPU");
  const kept_connection one(port);
  std::vector<double> took;
  for (int i = 0; i < 9; ++i) {
    one.ask(registration("s1", instances + i));  // so that the list is made anew each time
    const auto began = std::chrono::steady_clock::now();
    one.ask(http_request("GET", "/v1/catalog/services"));
    took.push_back(ms_since(began));
  }
  tell("/v1/catalog/services, 3,500 names, after a change", median(took), "ms");
  tell(all + ": RSS", agent.resident_megabytes(), "MB");
}

void look_up_large_service(const child& agent, int http_port, int dns_port) {
  write_many(http_port, large_service, [](int i) { return registration("large", i); });
  const auto look_up = [&](const std::string& what, dns_question::record type,
                           std::uint16_t edns_bytes) {
    const auto cost = measure({&agent}, [&] {
      return run_dns_load(dns_port, {"large.service.consul", type, edns_bytes}, 2);
    });
    tell("DNS, 1,000 instances, " + what, cost.cpu_us, "us CPU");
    tell("DNS, 1,000 instances, " + what + ": round trip", cost.load.percentile_us(0.5), "us");
  };
  look_up("A", dns_question::a, 0);
  look_up("A in 1,232 bytes", dns_question::a, 1232);
  look_up("SRV in 1,232 bytes", dns_question::srv, 1232);
}

void run_one_server(const std::string& binary, const std::filesystem::path& home, int instances) {
  const agent_ports ports;
  const int dns_port = free_port();
  const child server = start_one_server(binary, home, ports,
                                        {any_connections, "-dns-port=" + std::to_string(dns_port)});
  milliseconds_to_write(ports.http);
  ask_the_same(server, ports.http);
  const auto watched = watch_service(server, ports.http);
  tell("50 instances", watched);
  tell("the same, ratio to a server that only writes the bytes",
       watched.cpu_us / watch_bare_server(watchers, watched.answer_bytes).cpu_us, "x its CPU");
  fill_catalog(server, ports.http, instances);
  look_up_large_service(server, ports.http, dns_port);
  tell("50 keys", watch_folder(server, ports.http));
}

// The server has a query for each watcher, as if each had an agent of its own: its time counts.
// With ?cached it has one for all, and the client agent's time counts.
void run_with_client(const std::string& binary, const std::filesystem::path& home) {
  const agent_ports of_server;
  const child server = start_one_server(binary, home / "server", of_server);
  milliseconds_to_write(of_server.http);
  const agent_ports ports;
  const child client = start_client(binary, home / "client", ports, of_server, {any_connections});
  milliseconds_to_write(ports.http);
  tell("50 instances, client agent", watch_service(server, ports.http));
  tell("the same with ?cached", watch_service(client, ports.http, "cached&"));
}

void run(const std::string& binary, const std::filesystem::path& home, int instances) {
  std::printf("%s\n", binary.c_str());
  run_one_server(binary, home / "alone", instances);
  run_with_client(binary, home);
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(
      argc, argv, "Ppn",
      "many AGENT [BEFORE [INSTANCES]]\n\n"
      "10,000 watchers of one result, and a large catalog.\n"
      "BEFORE: another build to compare with. INSTANCES: in the catalog (default: 170000).");
  using namespace troupe::bench;
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  return compare_builds(argc, argv, 170'000, run);
}
