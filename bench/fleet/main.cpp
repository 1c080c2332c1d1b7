// Three real servers and thousands of simulated client agents; bench/README.md has the method.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <future>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/net/tls_stream.hpp"
#include "bench/fleet/simulated_agent.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/load_client.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/yardsticks.hpp"
#include "messages/ca/issue.hpp"

namespace troupe::bench {
namespace {

namespace fs = std::filesystem;
namespace certificates = messages::certificates;
using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr const char* agent_secret = "5ca1e000-0000-4000-8000-000000000002";
constexpr auto step_timeout = 300s;

double seconds_between(steady_clock::time_point from, steady_clock::time_point to) {
  return std::chrono::duration<double>(to - from).count();
}

void write_certificates(const fs::path& home) {
  const auto now = std::time(nullptr);
  const auto authority = certificates::make_authority({"fleet", now, 1, {}, {}});
  std::ofstream(home / "ca.pem") << authority->certificate;
  for (const std::string role : {"server", "client"}) {
    const auto name = role + ".dc1.consul";
    const auto made =
        certificates::sign_certificate(*authority, {name, {name}, {}, role == "server", now, 1});
    std::ofstream(home / (role + ".pem")) << made->certificate;
    std::ofstream(home / (role + "-key.pem")) << made->key;
  }
}

// The servers' default token is for this program's HTTP requests; agents present their own.
std::string server_settings(const fs::path& home) {
  const std::string root = "\"5ca1e000-0000-4000-8000-000000000001\"";
  return "tls { internal_rpc { verify_incoming = true, verify_outgoing = true, "
         "verify_server_hostname = true, ca_file = \"" +
         (home / "ca.pem").string() + "\", cert_file = \"" + (home / "server.pem").string() +
         "\", key_file = \"" + (home / "server-key.pem").string() +
         "\" } }\nacl { enabled = true, default_policy = \"deny\", tokens { initial_management = " +
         root + ", default = " + root + " } }";
}

actors::net::stream_maker client_tls(const fs::path& home) {
  actors::net::tls_settings settings;
  settings.believes_anybody = true;  // the servers verify; the agents would take their CPU
  settings.cert_file = home / "client.pem";
  settings.key_file = home / "client-key.pem";
  auto current = std::make_shared<actors::latest<actors::net::tls_context>>(
      *actors::net::tls_context::make(settings, actors::net::tls_side::dials));
  return actors::net::dial_tls(std::move(current), "server.dc1.consul");
}

double disk_megabytes(const fs::path& folder) {
  double blocks = 0;
  for (const auto& each : fs::recursive_directory_iterator(folder)) {
    struct stat file {};
    if (::stat(each.path().c_str(), &file) == 0)
      blocks += static_cast<double>(file.st_blocks);
  }
  return blocks * 512 / 1e6;
}

class fleet_run {
 public:
  fleet_run(const std::string& binary, const fs::path& home, fleet_size size)
      : home_(home), cluster_(binary, home, server_settings(home)) {
    all_.size = size;
    all_.token = agent_secret;
    all_.tls = client_tls(home);
  }
  fleet_run(const fleet_run&) = delete;
  fleet_run& operator=(const fleet_run&) = delete;
  ~fleet_run() {
    all_.io.stop();
    if (thread_.joinable())
      thread_.join();
  }

  bool run() {
    if (!start_servers())
      return false;
    report_servers("empty");
    thread_ = std::thread([this] {
      const auto guard = boost::asio::make_work_guard(all_.io);
      all_.io.run();
    });
    if (!register_all() || !watch_all())
      return false;
    idle();
    report_servers("loaded");
    const bool recovered = change() && change() && change() && kill_leader() && change() &&
                           restart_killed() && reconnect_all() && change();
    report_servers("at the end");
    return recovered;
  }

 private:
  struct totals {
    steady_clock::time_point at = steady_clock::now();
    std::array<double, datacenter::servers> cpu{};
    double own_cpu = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
    double bytes = 0;
    int dials = 0;
    int failed_dials = 0;
    int ping_timeouts = 0;
    int shed = 0;
    int failed = 0;
  };

  totals measure() const {
    totals now;
    for (std::size_t n = 0; n < datacenter::servers; ++n) {
      const auto& counts = all_.servers.at(n).counts;
      now.cpu.at(n) = cluster_.process(n) != nullptr ? cluster_.process(n)->cpu_seconds() : 0;
      now.bytes += static_cast<double>(counts.bytes);
      now.dials += counts.dials;
      now.failed_dials += counts.failed_dials;
      now.ping_timeouts += counts.ping_timeouts;
    }
    now.shed = all_.shed;
    now.failed = all_.failed;
    return now;
  }

  // Prints a step's time and costs. Returns `is_done`.
  bool report(const char* step, const totals& before, bool is_done = true) {
    const auto now = measure();
    const auto cpu = [&](std::size_t n) { return std::max(0.0, now.cpu.at(n) - before.cpu.at(n)); };
    const auto term = cluster_.term();
    std::printf(
        "%s: %s%.2f s; CPU s: servers %.2f %.2f %.2f, simulator %.2f; %.2f MB; dials %d, failed "
        "dials %d, ping timeouts %d, shed %d, failed requests %d, elections %d\n",
        step, is_done ? "" : "NOT DONE after ", seconds_between(before.at, now.at), cpu(0), cpu(1),
        cpu(2), now.own_cpu - before.own_cpu, (now.bytes - before.bytes) / 1e6,
        now.dials - before.dials, now.failed_dials - before.failed_dials,
        now.ping_timeouts - before.ping_timeouts, now.shed - before.shed,
        now.failed - before.failed, static_cast<int>(term - std::exchange(term_, term)));
    if (!is_done)
      on_agents_thread([this] {
        std::printf("  %d agents registered, %d watches unconfirmed; last failure: %s\n",
                    all_.registered.load(), all_.unconfirmed_watches.load(),
                    all_.last_failure.c_str());
      });
    return is_done;
  }

  void report_servers(const char* when) const {
    const auto leader = cluster_.leader();
    for (std::size_t n = 0; n < datacenter::servers; ++n) {
      if (const auto* server = cluster_.process(n))
        std::printf("  %s %zu, %s: %d connections; MB: %.0f anonymous, %.0f mapped, %.0f on disk\n",
                    n == leader ? "leader" : "follower", n, when,
                    all_.servers.at(n).counts.connections.load(), server->allocated_megabytes(),
                    server->resident_megabytes() - server->allocated_megabytes(),
                    disk_megabytes(home_ / ("agent-" + std::to_string(n))));
    }
  }

  static bool eventually(const std::function<bool()>& condition) {
    const auto deadline = steady_clock::now() + step_timeout;
    while (!condition()) {
      if (steady_clock::now() > deadline)
        return false;
      usleep(10'000);
    }
    return true;
  }

  bool put(std::size_t server, const std::string& target, const std::string& body) const {
    const auto request = http_request("PUT", target, body);
    const bool is_done =
        eventually([&] { return ask_once(cluster_.port(server), request) == 200; });
    if (!is_done)
      std::printf("PUT %s kept failing\n", target.c_str());
    return is_done;
  }

  void on_agents_thread(const std::function<void()>& work) {
    std::packaged_task<void()> task(work);
    boost::asio::post(all_.io, [&task] { task(); });
    task.get_future().wait();
  }

  // Real agents act in parallel: one that starts must not keep the others from their sockets.
  void for_each_agent(void (simulated_agent::*action)(), std::size_t from = 0) {
    boost::asio::post(all_.io, [this, action, from] {
      const auto to = std::min(from + 100, agents_.size());
      for (auto n = from; n < to; ++n)
        (agents_[n].*action)();
      if (to < agents_.size())
        for_each_agent(action, to);
    });
  }

  bool start_servers() {
    for (std::size_t n = 0; n < datacenter::servers; ++n)
      cluster_.start(n);
    const auto leader = cluster_.leader();
    if (!put(leader, "/v1/acl/policy", R"({"Name": "agents", "Rules":
          "node_prefix \"\" { policy = \"write\" } service_prefix \"\" { policy = \"write\" }"})") ||
        !put(leader, "/v1/acl/token",
             R"({"Policies": [{"Name": "agents"}], "SecretID": ")" + all_.token + "\"}"))
      return false;
    for (std::size_t n = 0; n < datacenter::servers; ++n) {
      auto& server = all_.servers.at(n);
      server.port = static_cast<std::uint16_t>(cluster_.rpc_port(n));
      if (!eventually([&] { return !(server.id = cluster_.self(n, "NodeID")).empty(); }))
        return false;
    }
    term_ = cluster_.term();
    for (int n = 0; n < all_.size.agents; ++n)
      agents_.emplace_back(all_, n);
    return true;
  }

  bool are_all_watching() const { return all_.unconfirmed_watches == 0; }

  bool register_all() {
    const auto before = measure();
    for_each_agent(&simulated_agent::sync);
    return report("connect and register", before, eventually([this] {
                    return all_.registered == all_.size.agents && are_all_watching();
                  }));
  }

  bool watch_all() {
    report_servers("registered");
    const auto before = measure();
    on_agents_thread([this] { std::ranges::for_each(agents_, &simulated_agent::watch_services); });
    return report("start the watches", before, eventually([this] { return are_all_watching(); }));
  }

  // The queries that agents send after a response are no part of the next step.
  void settle() const { usleep(300 * static_cast<unsigned>(all_.size.agents)); }

  void idle() {
    settle();
    const auto before = measure();
    usleep(static_cast<unsigned>(std::max(1'000'000, 800 * all_.size.agents)));
    report("idle", before);
  }

  bool change() {
    on_agents_thread([this] {
      all_.awaited_above = all_.seen_index;
      all_.arrivals.clear();
      all_.arrived = 0;
    });
    is_failing_ = !is_failing_;
    const auto leader = cluster_.leader();
    const auto before = measure();
    const bool is_done =
        put(leader, "/v1/catalog/register",
            std::string(R"({"Node": "node-0", "SkipNodeUpdate": true, "Check": {"Name": "http",
              "CheckID": "service:s0-0", "ServiceID": "s0-0", "Status": ")") +
                (is_failing_ ? "critical" : "passing") + "\"}}") &&
        eventually([this] { return all_.arrived == all_.size.agents; });
    if (!report("health change", before, is_done))
      return false;
    on_agents_thread([&] {
      const auto& times = all_.arrivals;
      const auto after = [&](std::size_t n) { return 1e3 * seconds_between(before.at, times[n]); };
      std::printf("  reached %zu agents: p50 %.0f ms, p99 %.0f ms, last %.0f ms\n", times.size(),
                  after(times.size() / 2), after(times.size() * 99 / 100), after(times.size() - 1));
    });
    settle();
    return true;
  }

  bool kill_leader() {
    killed_ = cluster_.leader();
    const auto before = measure();
    cluster_.kill(killed_);
    if (!put((killed_ + 1) % datacenter::servers, "/v1/kv/first", "1"))
      return false;
    const auto written = seconds_between(before.at, steady_clock::now());
    const bool is_done =
        report("leader killed, all watch again", before, eventually([this] {
                 return all_.servers.at(killed_).counts.connections == 0 && are_all_watching();
               }));
    std::printf("  first write after %.2f s\n", written);
    settle();
    return is_done;
  }

  bool restart_killed() {
    const auto before = measure();
    cluster_.start(killed_);
    const auto read = http_request("GET", "/v1/kv/first");
    return report("killed server is back", before,
                  eventually([&] { return ask_once(cluster_.port(killed_), read) == 200; }));
  }

  bool reconnect_all() {
    const auto before = measure();
    on_agents_thread(
        [this] { std::ranges::for_each(agents_, &simulated_agent::drop_connections); });
    const bool is_done = report("all reconnect and watch again", before,
                                eventually([this] { return are_all_watching(); }));
    settle();
    return is_done;
  }

  fs::path home_;
  datacenter cluster_;
  fleet all_;
  std::deque<simulated_agent> agents_;
  std::thread thread_;
  std::uint64_t term_ = 0;
  std::size_t killed_ = 0;
  bool is_failing_ = false;
};

}  // namespace
}  // namespace troupe::bench

int main(int argc, char** argv) {
  using namespace troupe::bench;
  check_arguments(
      argc, argv, "Pnnnn",
      "fleet AGENT [AGENTS [INSTANCES [WATCHES [POOL]]]]\n\n"
      "Three servers with mTLS and ACLs, and AGENTS (10000) simulated client agents with their "
      "own\n"
      "connections. Each registers INSTANCES (17) and watches WATCHES (3) services, one of which\n"
      "all watch. Measures memory, a health change, a leader kill and a reconnect of all agents.\n"
      "POOL (AGENTS) is the pool size that sets their pings and timeouts.\n"
      "Needs two file descriptors per agent. Exits with 1 if a step takes more than 300 s.");
  const auto argument = [&](int n, int otherwise) {
    return argc > n ? static_cast<int>(std::clamp(std::strtod(argv[n], nullptr), 1.0, 60'000.0))
                    : otherwise;
  };
  const int agents = argument(2, 10'000);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  if (files.rlim_max < 2 * static_cast<rlim_t>(agents)) {
    std::fprintf(stderr, "error: %d agents need `ulimit -Hn %d`\n", agents, 2 * agents);
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  const scratch_directory scratch;
  const auto home = std::filesystem::absolute(scratch.path());
  write_certificates(home);
  fleet_run run(argv[1], home, {agents, argument(3, 17), argument(4, 3), argument(5, agents)});
  return run.run() ? 0 : 1;
}
