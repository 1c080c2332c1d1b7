// Whether what a request costs grows with what it does not ask for:
//
//   growth AGENT [LARGEST]
//
// The same small questions at 1,000, 10,000 ... instances of services, and as many keys.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <unistd.h>

#include "bench/support/child_process.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/dns_load.hpp"
#include "bench/support/load_client.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

constexpr int instances_a_node = 20;

std::string text(int number) {
  return std::to_string(number);
}

// As many instances as keys, of nodes and services that grow with them.
std::string rows(int first, int count) {
  std::string operations;
  const auto add = [&](const std::string& one) {
    operations += (operations.empty() ? "[" : ",") + one;
  };
  for (int i = first; i < first + count; ++i) {
    const auto node = "n" + text(i / instances_a_node);
    if (i % instances_a_node == 0 || i == first)
      add(R"({"Node":{"Verb":"set","Node":{"Node":")" + node + R"(","Address":"10.0.0.1"}}})");
    add(R"({"Service":{"Verb":"set","Node":")" + node + R"(","Service":{"ID":"s)" + text(i) +
        R"(","Service":"s)" + text(i / 50) + R"(","Address":"11.)" + text(i >> 16) + "." +
        text(i >> 8 & 255) + "." + text(i & 255) + R"(","Port":80,"Tags":["blue"]}}})");
    add(R"({"KV":{"Verb":"set","Key":"top/many/)" + text(i) + R"(","Value":"dmFsdWU="}})");
  }
  return http_request("PUT", "/v1/txn", operations + "]");
}

void fill(int port, int from, int to) {
  constexpr int at_a_time = 16;
  constexpr int rows_a_write = 50;
  std::vector<std::thread> clients;
  for (int client = 0; client < at_a_time; ++client)
    clients.emplace_back([=] {
      for (int first = from + client * rows_a_write; first < to;
           first += at_a_time * rows_a_write) {
        if (ask_once(port, rows(first, std::min(rows_a_write, to - first))) != 200)
          std::exit(1);
      }
    });
  for (auto& client : clients)
    client.join();
}

struct question {
  const char* name;
  const char* path;
};
// Each is asked anew: no answer is that of another one.
constexpr std::array questions = {
    question{"one key", "/v1/kv/a?"},
    question{"a prefix with 10 keys", "/v1/kv/folder/?recurse&"},
    question{"a page of 10 of all keys", "/v1/kv/top/many/?recurse&limit=10&"},
    question{"the top-level prefix (?keys)", "/v1/kv/top/?keys&separator=/&"},
    question{"a service with 3 instances", "/v1/health/service/web?"},
    question{"a node with 3 services", "/v1/catalog/node/m?"},
    question{"failing checks", "/v1/health/state/critical?"},
    question{"the timeline's last entry", "/v1/timeline?limit=1&"},
    question{"usage counts", "/v1/operator/usage?"},
};

void register_what_is_asked_for(int port) {
  for (int i = 0; i < 10; ++i)
    ask_once(port, http_request("PUT", "/v1/kv/folder/" + text(i), "value"));
  for (int i = 0; i < 3; ++i)
    ask_once(port, http_request(
                       "PUT", "/v1/catalog/register",
                       R"({"Node":"m","Address":"10.0.0.1","Service":{"Service":"web","ID":"web)" +
                           text(i) + R"(","Port":80}})"));
}

// A column for each size.
class table {
 public:
  void add(const std::string& row, double figure) {
    if (!figures_.contains(row))
      rows_.push_back(row);
    figures_[row].push_back(figure);
  }
  void print() const {
    for (const auto& row : rows_) {
      std::printf("%-48s", row.c_str());
      for (const double figure : figures_.at(row))
        std::printf("%10.0f", figure);
      std::printf("\n");
    }
  }

 private:
  std::vector<std::string> rows_;
  std::map<std::string, std::vector<double>> figures_;
};

void ask_all(const child& agent, int http_port, int dns_port, table& out) {
  for (const auto& each : questions) {
    const auto cost = measure({&agent}, {http_port, 64, 1}, [&](std::uint64_t n) {
      return http_request("GET", each.path + std::string("n=") + std::to_string(n));
    });
    if (cost.load.errors != 0)
      give_up(std::string(each.path) + " failed");
    out.add(each.name + std::string(", us CPU"), cost.cpu_us);
  }
  const dns_question whose{
      .name = "1.2.0.192.in-addr.arpa", .type = dns_question::ptr, .exists = false};
  out.add("DNS: an unknown address, us CPU",
          measure({&agent}, [&] { return run_dns_load(dns_port, whose, 1); }).cpu_us);
}

void run(const std::string& binary, const std::filesystem::path& home, int largest) {
  const agent_ports ports;
  const int dns_port = free_port();
  const child agent = start_one_server(
      binary, home, ports,
      {"-hcl", "limits { http_max_conns_per_client = 0 }", "-dns-port=" + text(dns_port)});
  while (ask_once(ports.http, http_request("PUT", "/v1/kv/a", std::string(100, 'v'))) != 200)
    usleep(10'000);
  register_what_is_asked_for(ports.http);
  table figures;
  for (int size = 0, next = 1000; next <= largest; size = next, next *= 10) {
    fill(ports.http, size, next);
    figures.add("instances, and as many keys", next);
    ask_all(agent, ports.http, dns_port, figures);
    figures.add("allocated, MB", agent.allocated_megabytes());
    figures.add("RSS with the state file, MB", agent.resident_megabytes());
  }
  figures.print();
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(argc, argv, "Pn",
                                 "growth AGENT [LARGEST]\n\n"
                                 "The cost of small queries as the state grows.\n"
                                 "LARGEST: the most instances and keys (default: 1000000).");
  using namespace troupe::bench;
  const scratch_directory scratch;
  run(argv[1], std::filesystem::absolute(scratch.path()),
      argc > 2 ? std::atoi(argv[2]) : 1'000'000);
  return 0;
}
