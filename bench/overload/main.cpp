// Offers three servers a multiple of their capacity, and checks what must survive it.
#include <algorithm>
#include <array>
#include <cstdio>
#include <future>

#include <sys/resource.h>

#include "bench/overload/open_load.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {
namespace {

using std::to_string;

constexpr int sessions = 10;
constexpr int large_instances = 1000;
constexpr int watched_instances = 200;
constexpr std::size_t value_bytes = std::size_t{16} << 10U;
constexpr std::size_t agents = datacenter::servers + 1;

struct load_kind {
  const char* name;
  std::size_t closed_loop_connections;    // at each agent
  std::size_t open_loop_connections_max;  // likewise; all together stay below 20,000
  std::string (*request)(std::uint64_t n, std::uint64_t index);
};

// Each filter differs, so that no result is shared.
std::string health_request(const std::string& service, std::uint64_t n, const std::string& more) {
  return http_request(
      "GET", "/v1/health/service/" + service + "?filter=Node.Node!=x" + to_string(n) + more);
}

constexpr std::array kinds{
    load_kind{"writes of 16 KiB", 16, 2000,
              [](std::uint64_t n, std::uint64_t) {
                return http_request("PUT", "/v1/kv/load/" + to_string(n % 1000),
                                    to_string(n) + std::string(value_bytes, 'v'));
              }},
    load_kind{"reads of 1,000 instances", 2, 400,
              [](std::uint64_t n, std::uint64_t) { return health_request("large", n, ""); }},
    load_kind{"watches of 200 instances", 32, 2300, [](std::uint64_t n, std::uint64_t index) {
                return health_request("watched", n, "&index=" + to_string(index));
              }}};

std::string registration(const std::string& service, std::uint64_t node, std::uint64_t port) {
  return http_request("PUT", "/v1/catalog/register",
                      R"({"Node":"n)" + to_string(node) +
                          R"(","Address":"10.0.0.1","Service":{"Service":")" + service +
                          R"(","Port":)" + to_string(1 + port % 60'000) + "}}");
}

std::string ask(int port, const std::string& method, const std::string& target,
                const std::string& body = {}) {
  auto request = http_request(method, target, body);
  return answer_to(port, request.insert(request.find("\r\n"), "\r\nConnection: close"));
}

// The flood's first kind comes from 127.0.0.2, the next from 127.0.0.3, and so on.
std::vector<request_stream> streams_of(const datacenter& cluster, std::size_t kind, double rate) {
  std::vector<request_stream> streams;
  streams.reserve(agents);
  for (std::size_t agent = 0; agent < agents; ++agent)
    streams.push_back({cluster.port(agent), static_cast<int>(2 + kind), rate / agents,
                       rate > 0 ? kinds.at(kind).open_loop_connections_max
                                : kinds.at(kind).closed_loop_connections,
                       kinds.at(kind).request});
  return streams;
}

// Another caller, whose writes wake the watches.
request_stream light_writer(const datacenter& cluster) {
  return {cluster.port(cluster.leader()), 1, 20, 100,
          [](std::uint64_t n, std::uint64_t) { return registration("watched", 0, n); }};
}

stream_report sum_of(const std::vector<stream_report>& reports, std::size_t first,
                     std::size_t count) {
  stream_report sum;
  for (std::size_t n = first; n < first + count; ++n)
    sum.add(reports.at(n));
  return sum;
}

class overload_run {
 public:
  overload_run(const std::string& binary, const std::filesystem::path& home)
      : cluster_(binary, home, "limits { http_max_conns_per_client = 100000 }") {
    cluster_.start_all();
    cluster_.wait_until_all_know_the_leader();
    const int port = cluster_.port(cluster_.leader());
    for (int n = 0; n < large_instances + watched_instances; ++n) {
      if (ask_once(port, registration(n < watched_instances ? "watched" : "large", n, n)) != 200)
        give_up("a registration failed");
    }
  }

  void measure_capacity(double seconds) {
    for (std::size_t kind = 0; kind < kinds.size(); ++kind) {
      auto streams = streams_of(cluster_, kind, 0);
      streams.push_back(light_writer(cluster_));
      capacity_.at(kind) = sum_of(run_streams(streams, seconds), 0, agents).served.rate();
      if (capacity_.at(kind) == 0)
        give_up(std::string("none of the ") + kinds.at(kind).name + " succeeded");
    }
  }

  bool overload(double seconds, double factor) {
    const auto term = cluster_.term();
    const auto bystanders = start_bystanders();
    std::vector<request_stream> flood;
    for (std::size_t kind = 0; kind < kinds.size(); ++kind)
      std::ranges::move(streams_of(cluster_, kind, capacity_.at(kind) * factor / kinds.size()),
                        std::back_inserter(flood));
    auto beside = std::async(std::launch::async, [&] {
      return run_streams(bystanders, seconds, [this] { sample_memory(); });
    });
    print_flood(run_streams(flood, seconds));
    const auto reports = beside.get();
    print_bystander("session renewals", sum_of(reports, 0, agents));
    print_bystander("a light caller's writes", reports.back());
    wait_until_drained();
    const auto elections = cluster_.term() - term;
    const auto expired = std::ranges::count_if(session_ids_, [&](const std::string& id) {
      return member_of(ask(cluster_.port(0), "GET", "/v1/session/info/" + id), "ID") != id;
    });
    std::printf("elections %lu, expired sessions %ld of %d\n", elections, expired, sessions);
    const auto half = memory_.begin() + std::ssize(memory_) / 2;
    std::printf(
        "largest agent's anonymous memory: %.0f MB at most in the first half, %.0f MB in the "
        "second\n",
        *std::max_element(memory_.begin(), half), *std::max_element(half, memory_.end()));
    return elections == 0 && expired == 0;
  }

 private:
  // Renewals come from the address of the flood of writes: only their priority helps them.
  std::vector<request_stream> start_bystanders() {
    for (int n = 0; n < sessions; ++n) {
      session_ids_.push_back(
          member_of(ask(cluster_.port(0), "PUT", "/v1/session/create", R"({"TTL":"10s"})"), "ID"));
      if (session_ids_.back().empty())
        give_up("a session could not be created");
    }
    std::vector<request_stream> streams;
    streams.reserve(agents + 1);
    for (std::size_t agent = 0; agent < agents; ++agent)
      streams.push_back(
          {cluster_.port(agent), 2, sessions, 100, [this](std::uint64_t n, std::uint64_t) {
             return http_request("PUT", "/v1/session/renew/" + session_ids_[n % sessions]);
           }});
    streams.push_back(light_writer(cluster_));
    return streams;
  }

  // The checks that follow give up on a response after a second.
  void wait_until_drained() const {
    constexpr double quick_ms = 100;
    constexpr double timeout_ms = 15'000;
    const auto began = std::chrono::steady_clock::now();
    for (int quick = 0; quick < 20 && ms_since(began) < timeout_ms;) {
      const auto asked = std::chrono::steady_clock::now();
      for (std::size_t agent = 0; agent < agents; ++agent)
        ask(cluster_.port(agent), "GET", "/v1/session/list");
      quick = ms_since(asked) < quick_ms ? quick + 1 : 0;
    }
  }

  void sample_memory() {
    double largest = 0;
    for (const auto* each : cluster_.processes())
      largest = std::max(largest, each->allocated_megabytes());
    memory_.push_back(largest);
  }

  void print_flood(const std::vector<stream_report>& reports) const {
    std::printf("%-26s %9s %9s %9s %9s %7s\n", "per second", "capacity", "offered", "served",
                "shed", "failed");
    double offered = 0;
    double served = 0;
    for (std::size_t kind = 0; kind < kinds.size(); ++kind) {
      const auto sum = sum_of(reports, kind * agents, agents);
      const auto rate = [&](std::uint64_t count) {
        return static_cast<double>(count) / sum.served.seconds;
      };
      std::printf("%-26s %9.0f %9.0f %9.0f %9.0f %7.0f\n", kinds.at(kind).name, capacity_.at(kind),
                  rate(sum.sent), sum.served.rate(), rate(sum.shed), rate(sum.failed));
      offered += rate(sum.sent) / capacity_.at(kind);
      served += sum.served.rate() / capacity_.at(kind);
    }
    std::printf("offered %.0f %% of the capacity, served %.0f %%\n", offered * 100, served * 100);
    for (std::size_t n = 0; n < reports.size(); ++n)
      print_failures(kinds.at(n / agents).name + (" at agent " + to_string(n % agents)),
                     reports[n]);
  }

  static void print_bystander(const char* name, const stream_report& report) {
    std::printf("%-26s %lu served, %lu shed; p50 %.0f ms, p99 %.0f ms\n", name,
                report.served.answers, report.shed, report.served.percentile_us(0.5) / 1000,
                report.served.percentile_us(0.99) / 1000);
    print_failures(name, report);
  }

  static void print_failures(const std::string& name, const stream_report& report) {
    if (report.failed > 0)
      std::printf("  %s: %lu failed, the first with: %s\n", name.c_str(), report.failed,
                  report.first_failure.c_str());
  }

  datacenter cluster_;
  std::array<double, kinds.size()> capacity_{};
  std::vector<std::string> session_ids_;
  std::vector<double> memory_;
};

}  // namespace
}  // namespace troupe::bench

int main(int argc, char** argv) {
  using namespace troupe::bench;
  check_arguments(
      argc, argv, "Pnn",
      "overload AGENT [SECONDS [FACTOR]]\n\n"
      "Offers three servers and a client agent FACTOR (5) times their capacity for SECONDS (40),\n"
      "in writes, large reads and watches. Exits with 1 after an election or an expired session.");
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  const double seconds = std::max(1.0, argc > 2 ? std::strtod(argv[2], nullptr) : 40);
  const scratch_directory scratch;
  overload_run run(argv[1], std::filesystem::absolute(scratch.path()));
  run.measure_capacity(std::max(1.0, seconds / 10));
  return run.overload(seconds, argc > 3 ? std::strtod(argv[3], nullptr) : 5) ? 0 : 1;
}
