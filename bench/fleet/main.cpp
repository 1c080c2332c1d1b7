// Three real servers and a fleet of client agents; bench/README.md has the method.
#include <algorithm>
#include <cmath>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <sys/resource.h>
#include <sys/stat.h>

#include "actors/gossip_member/wire/keyring.hpp"
#include "actors/net/tls_stream.hpp"
#include "bench/fleet/hosts.hpp"
#include "bench/fleet/turnover.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/kept_connection.hpp"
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
constexpr const char* root_secret = "5ca1e000-0000-4000-8000-000000000001";
constexpr const char* gossip_key = "the fleet's gossip key, 32 bytes";

struct fleet_options {
  fleet_size size;
  bool is_real = false;
  double seconds = 120;  // of churn
  double churn = 1;      // percent of the hosts in a minute
  double batch = 0;      // hosts that reboot at a time
};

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

// The servers' default token is for this program's requests; agents present their own.
std::string settings_of(const std::string& role, const fs::path& home) {
  const auto quoted = [](const std::string& text) { return '"' + text + '"'; };
  const auto tokens = role == "server" ? "initial_management = " + quoted(root_secret) +
                                             ", default = " + quoted(root_secret)
                                       : "default = " + quoted(agent_secret);
  return "tls { internal_rpc { verify_incoming = true, verify_outgoing = true, "
         "verify_server_hostname = true, ca_file = " +
         quoted(home / "ca.pem") + ", cert_file = " + quoted(home / (role + ".pem")) +
         ", key_file = " + quoted(home / (role + "-key.pem")) +
         " } }\nacl { enabled = true, default_policy = \"deny\", tokens { " + tokens +
         " } }\nencrypt = " + quoted(actors::gossip::print_key(gossip_key));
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
  fleet_run(const std::string& binary, const fs::path& home, const fleet_options& options)
      : binary_(binary),
        home_(home),
        options_(options),
        cluster_(binary, home, settings_of("server", home)) {
    all_.size = options.size;
    all_.token = agent_secret;
    all_.gossip_key = gossip_key;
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
    if (!join_all() || !register_all() || !watch_all())
      return false;
    idle();
    report_servers("loaded");
    // A real agent does not show when its connections break or are back.
    const bool recovered = change() && change() && change() &&
                           (options_.is_real || (kill_leader() && change() && restart_killed() &&
                                                 reconnect_all() && change())) &&
                           churn() && restart_servers() && reboot_all();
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
    int cut_short = 0;
    int shed = 0;
    int failed = 0;
    int refutations = 0;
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
      now.cut_short += counts.cut_short;
    }
    now.shed = all_.shed;
    now.failed = all_.failed;
    now.refutations = hosts_->refutations();
    return now;
  }

  // Prints a step's time and costs. Returns `is_done`.
  bool report(const char* step, const totals& before, bool is_done = true) {
    const auto now = measure();
    const auto cpu = [&](std::size_t n) { return std::max(0.0, now.cpu.at(n) - before.cpu.at(n)); };
    const auto term = cluster_.term();
    const auto leader = cluster_.leader();
    const auto seconds = seconds_between(before.at, now.at);
    std::printf(
        "%s: %s%.2f s; CPU s: leader %.2f (%.3f cores), followers %.2f %.2f, this program %.2f; ",
        step, is_done ? "" : "NOT DONE after ", seconds, cpu(leader), cpu(leader) / seconds,
        cpu((leader + 1) % datacenter::servers), cpu((leader + 2) % datacenter::servers),
        now.own_cpu - before.own_cpu);
    if (!options_.is_real)
      std::printf("%.2f MB; dials %d, failed dials %d, ping timeouts %d, shed %d, refutations %d, ",
                  (now.bytes - before.bytes) / 1e6, now.dials - before.dials,
                  now.failed_dials - before.failed_dials, now.ping_timeouts - before.ping_timeouts,
                  now.shed - before.shed, now.refutations - before.refutations);
    std::printf("failed requests %d, elections %d\n", now.failed - before.failed,
                static_cast<int>(term - std::exchange(term_, term)));
    if (now.cut_short > before.cut_short)
      std::printf("  %d connections were closed early or not made: raise `ulimit -Hn` to %d\n",
                  now.cut_short - before.cut_short, 4 * all_.size.agents);
    if (!is_done)
      all_.run_and_wait([this] {
        std::printf("  %d agents registered, %d watches unconfirmed; last failure: %s\n",
                    all_.registered.load(), all_.unconfirmed_watches.load(),
                    all_.last_failure.c_str());
      });
    return is_done;
  }

  void report_servers(const char* when) const {
    const auto leader = cluster_.leader();
    for (std::size_t n = 0; n < datacenter::servers; ++n) {
      const auto* server = cluster_.process(n);
      if (server == nullptr)
        continue;
      std::printf("  %s %zu, %s: ", n == leader ? "leader" : "follower", n, when);
      if (!options_.is_real)
        std::printf("%d connections; ", all_.servers.at(n).counts.connections.load());
      std::printf("MB: %.0f anonymous, %.0f mapped, %.0f on disk\n", server->allocated_megabytes(),
                  server->resident_megabytes() - server->allocated_megabytes(),
                  disk_megabytes(home_ / ("agent-" + std::to_string(n))));
    }
  }

  static bool eventually(const std::function<bool()>& condition,
                         std::chrono::milliseconds pause = 10ms) {
    const auto deadline = steady_clock::now() + step_timeout;
    while (!condition()) {
      if (steady_clock::now() > deadline)
        return false;
      let_pass(pause);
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

  // Its CPU time for this program's reads does not count as the leader's.
  std::size_t follower() const { return (cluster_.leader() + 1) % datacenter::servers; }

  // The ModifyIndex of every host's serfHealth, in ascending order.
  std::vector<std::uint64_t> health_indexes() const {
    const auto checks =
        kept_connection(cluster_.port(follower()))
            .ask(
                "GET /v1/health/state/any?stale&filter=CheckID==serfHealth+and+Node+matches+node "
                "HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    constexpr std::string_view key = "\"ModifyIndex\":";
    std::vector<std::uint64_t> found;
    for (auto at = checks.find(key); at != std::string::npos; at = checks.find(key, at + 1))
      found.push_back(std::strtoull(checks.c_str() + at + key.size(), nullptr, 10));
    std::ranges::sort(found);
    return found;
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
      server.gossip_port = static_cast<std::uint16_t>(cluster_.gossip_port(n));
      if (!eventually([&] { return !(server.id = cluster_.self(n, "NodeID")).empty(); }))
        return false;
    }
    term_ = cluster_.term();
    hosts_ = options_.is_real ? make_real_hosts(all_, binary_, home_, settings_of("client", home_))
                              : make_simulated_hosts(all_);
    turnover_ = std::make_unique<turnover>(*hosts_, all_.size);
    turnover_->use_dns(cluster_.dns_port(follower()));
    return true;
  }

  bool are_all_watching() const { return all_.unconfirmed_watches == 0; }

  bool join_all() {
    if (options_.is_real)
      return true;
    const auto before = measure();
    hosts_->join_all();
    const auto have_joined = [this] { return std::ssize(health_indexes()) == all_.size.agents; };
    return report("join the pool", before, eventually(have_joined, 250ms));
  }

  bool register_all() {
    const auto before = measure();
    hosts_->register_all();
    const bool is_done = options_.is_real
                             ? eventually([this] { return turnover_->wrong_in_dns() == 0; }, 250ms)
                             : eventually([this] {
                                 return all_.registered == all_.size.agents && are_all_watching();
                               });
    return report("connect and register", before, is_done);
  }

  bool watch_all() {
    report_servers("registered");
    const auto before = measure();
    hosts_->watch_all();
    return report("start the watches", before, eventually([this] { return are_all_watching(); }));
  }

  // The queries that agents send after a response are no part of the next step.
  void settle() const { let_pass(300us * all_.size.agents); }

  void idle() {
    settle();
    let_pass(quarter());  // the gossip of the joins ends
    const auto before = measure();
    let_pass(2 * quarter());
    report("idle", before);
  }

  std::chrono::duration<double> quarter() const { return options_.seconds / 4 * 1s; }

  // Of an instance of the service that all watch. It has no agent, which would undo the change.
  bool write_change(std::size_t server) {
    all_.run_and_wait([this] {
      all_.awaited_above = all_.seen_index;
      all_.arrivals.clear();
      all_.arrived = 0;
    });
    return put(
        server, "/v1/catalog/register",
        std::string(R"({"Node": "external", "Address": "127.0.0.1", "Service": {"Service": "s0"},
                 "Check": {"Name": "http", "ServiceID": "s0", "Status": ")") +
            (++changes_ % 2 == 0 ? "critical" : "passing") + "\"}}");
  }

  bool report_change(const char* step, const totals& before) {
    const auto has_arrived = [this] {
      return all_.arrived == all_.size.agents && are_all_watching();
    };
    if (!report(step, before, eventually(has_arrived)))
      return false;
    all_.run_and_wait([&] {
      const auto& times = all_.arrivals;
      const auto after = [&](std::size_t n) { return 1e3 * seconds_between(before.at, times[n]); };
      std::printf("  reached %zu agents: p50 %.0f ms, p99 %.0f ms, last %.0f ms\n", times.size(),
                  after(times.size() / 2), after(times.size() * 99 / 100), after(times.size() - 1));
    });
    settle();
    return true;
  }

  bool change() {
    const auto leader = cluster_.leader();
    const auto before = measure();
    return write_change(leader) && report_change("health change", before);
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
    hosts_->drop_connections();
    const bool is_done = report("all reconnect and watch again", before,
                                eventually([this] { return are_all_watching(); }));
    settle();
    return is_done;
  }

  // A run fails if DNS is wrong about any host that has ever run.
  bool report_turnover(const char* step, const std::function<bool()>& work) {
    turnover_->use_dns(cluster_.dns_port(follower()));
    const auto before = measure();
    const bool is_done = report(step, before, work());
    turnover_->print_times();
    const int wrong = turnover_->wrong_in_dns();
    std::printf("  DNS is wrong about %d hosts\n", wrong);
    return is_done && wrong == 0;
  }

  bool churn() {
    const auto count = std::lround(all_.size.agents * options_.churn / 100 * options_.seconds / 60);
    return report_turnover("churn", [&] {
      return turnover_->replace(std::max(2, static_cast<int>(count)), options_.seconds * 1s);
    });
  }

  bool reboot_all() {
    return options_.batch < 1 || report_turnover("rolling reboot", [this] {
             return turnover_->reboot_all(static_cast<std::size_t>(options_.batch));
           });
  }

  // Servers that start know no members, and must not take them for failed.
  bool restart_servers() {
    if (!eventually([this] { return are_all_watching(); }))
      return false;
    settle();
    const auto health = health_indexes();
    for (std::size_t n = 0; n < datacenter::servers; ++n)
      cluster_.kill(n);
    let_pass(quarter());
    const auto before = measure();
    for (std::size_t n = 0; n < datacenter::servers; ++n)
      cluster_.start(n);
    if (!write_change(0))
      return false;
    const auto written = seconds_between(before.at, steady_clock::now());
    const bool is_done = report_change("all servers restarted, all watch again", before);
    std::printf("  first write after %.2f s\n", written);
    const auto recovered = measure();
    let_pass(quarter());
    report("after the restart", recovered);
    const auto health_now = health_indexes();
    std::printf("  the health of %td hosts changed, and %td were removed\n",
                health_now.end() - std::ranges::upper_bound(health_now, health.back()),
                std::ssize(health) - std::ssize(health_now));
    return is_done && report_turnover("one more host is replaced",
                                      [this] { return turnover_->replace(1, 0s); });
  }

  std::string binary_;
  fs::path home_;
  fleet_options options_;
  datacenter cluster_;
  fleet all_;
  std::unique_ptr<hosts> hosts_;
  std::unique_ptr<turnover> turnover_;
  std::thread thread_;
  std::uint64_t term_ = 0;
  std::size_t killed_ = 0;
  int changes_ = 0;
};

constexpr const char* fleet_help =
    "fleet [OPTIONS] AGENT [AGENTS [INSTANCES [WATCHES [POOL]]]]\n\n"
    "Three servers with mTLS, encrypted gossip and ACLs, and AGENTS (10000) simulated client "
    "agents.\n"
    "Each registers INSTANCES (17) and watches WATCHES (3) services, one of which all watch.\n"
    "Measures memory, a health change, a leader kill, a reconnect of all agents, churn, a restart\n"
    "of all servers and a rolling reboot. POOL (AGENTS) is the pool size that sets their pings\n"
    "and timeouts. Needs two file descriptors per agent. Exits with 1 if DNS is wrong about a\n"
    "host, or a wait takes more than 300 s.\n\n"
    "  --real       AGENTS (150) are processes of AGENT; no leader kill and no reconnect\n"
    "  --seconds=S  of churn (120, at most 3600); idle lasts half, the servers' outage a quarter\n"
    "  --churn=P    percent of the hosts that are replaced each minute (1)\n"
    "  --batch=N    hosts that reboot at a time (a tenth, at most 50); 0 skips the reboot";

// Removes the options from `words`. What is left goes to check_arguments().
fleet_options take_options(std::vector<char*>& words) {
  fleet_options options{.size = {}, .batch = -1};
  std::erase_if(words, [&](const char* word) {
    const std::string_view text = word;
    for (const auto& [name, value] : {std::pair{std::string_view("--seconds="), &options.seconds},
                                      {"--churn=", &options.churn},
                                      {"--batch=", &options.batch}}) {
      if (text.starts_with(name) && is_number(word + name.size(), true)) {
        *value = std::atof(word + name.size());
        return true;
      }
    }
    options.is_real = options.is_real || text == "--real";
    return text == "--real";
  });
  check_arguments(words, "Pnnnn", fleet_help);
  const auto argument = [&](std::size_t n, int otherwise) {
    return words.size() > n ? static_cast<int>(std::clamp(std::atof(words[n]), 1.0, 60'000.0))
                            : otherwise;
  };
  const int agents = std::max(2, argument(2, options.is_real ? 150 : 10'000));
  options.size = {agents, argument(3, 17), argument(4, 3), argument(5, agents)};
  options.seconds = std::min(options.seconds, 3600.0);
  if (options.batch < 0)
    options.batch = std::clamp(agents / 10, 1, 50);
  return options;
}

}  // namespace
}  // namespace troupe::bench

int main(int argc, char** argv) {
  using namespace troupe::bench;
  std::vector<char*> words(argv, argv + argc);
  const auto options = take_options(words);
  const int agents = options.size.agents;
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
  fleet_run run(words[1], home, options);
  return run.run() ? 0 : 1;
}
