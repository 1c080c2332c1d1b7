#include "bench/support/datacenter_agents.hpp"

#include <cstdio>
#include <cstdlib>
#include <functional>
#include <utility>

#include <unistd.h>

#include "bench/support/load_client.hpp"

namespace troupe::bench {

namespace {

using clock = std::chrono::steady_clock;

std::string get_text(int port, const std::string& target) {
  return answer_to(port,
                   "GET " + target + " HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n");
}

void wait_for(const char* what, const std::function<bool()>& condition) {
  const auto deadline = clock::now() + std::chrono::seconds(20);
  while (!condition()) {
    if (clock::now() > deadline) {
      std::fprintf(stderr, "timed out after 20 s waiting for %s\n", what);
      std::exit(1);
    }
    usleep(2'000);
  }
}

bool knows_a_leader(int port) {
  const auto text = get_text(port, "/v1/status/leader");
  return text.size() > 9 && text.compare(9, 3, "200") == 0 && text.find(':') != std::string::npos &&
         text.find("\r\n\r\n\"\"") == std::string::npos;
}

child start_agent(const std::string& binary, const std::filesystem::path& data,
                  const agent_ports& ports, const std::vector<std::string>& more) {
  std::vector<std::string> command{binary,
                                   "agent",
                                   "-bind=127.0.0.1",
                                   "-data-dir=" + data.string(),
                                   "-dns-port=-1",
                                   "-http-port=" + std::to_string(ports.http),
                                   "-server-port=" + std::to_string(ports.server),
                                   "-serf-lan-port=" + std::to_string(ports.lan),
                                   "-serf-wan-port=" + std::to_string(ports.wan),
                                   "-log-level=error"};
  command.insert(command.end(), more.begin(), more.end());
  return child::program(command);
}

std::string joining(const agent_ports& server) {
  return "-retry-join=127.0.0.1:" + std::to_string(server.lan);
}

}  // namespace

child start_one_server(const std::string& binary, const std::filesystem::path& data,
                       const agent_ports& ports, std::vector<std::string> more) {
  more.insert(more.begin(), {"-server", "-bootstrap-expect=1", "-node=bench"});
  return start_agent(binary, data, ports, more);
}

child start_client(const std::string& binary, const std::filesystem::path& data,
                   const agent_ports& ports, const agent_ports& server,
                   std::vector<std::string> more) {
  more.insert(more.begin(), {"-node=client", joining(server)});
  return start_agent(binary, data, ports, more);
}

datacenter::datacenter(std::string binary, std::filesystem::path home, std::string settings)
    : binary_(std::move(binary)),
      home_(std::move(home)),
      settings_(std::move(settings)),
      ports_(servers + 1),
      processes_(servers + 1) {}

void datacenter::start(std::size_t agent) {
  const auto name = "agent-" + std::to_string(agent);
  std::vector<std::string> flags{"-node=" + name, "-retry-interval=1s",
                                 "-dns-port=" + std::to_string(dns_port(agent))};
  for (std::size_t n = 0; n < servers; ++n)
    flags.push_back(joining(ports_[n]));
  if (agent < servers) {
    flags.emplace_back("-server");
    flags.push_back("-bootstrap-expect=" + std::to_string(servers));
  }
  if (!settings_.empty())
    flags.push_back("-hcl=" + settings_);
  processes_[agent].emplace(start_agent(binary_, home_ / name, ports_[agent], flags));
}

void datacenter::start_all() {
  for (std::size_t n = 0; n <= servers; ++n)
    start(n);
}

void datacenter::kill(std::size_t agent) {
  processes_[agent].reset();
}

std::vector<const child*> datacenter::processes() const {
  std::vector<const child*> all;
  for (const auto& each : processes_) {
    if (each)
      all.push_back(&*each);
  }
  return all;
}

const child* datacenter::process(std::size_t agent) const {
  const auto& found = processes_[agent];
  return found ? &*found : nullptr;
}

std::string datacenter::self(std::size_t agent, const std::string& field) const {
  return member_of(get_text(port(agent), "/v1/agent/self"), field);
}

std::size_t datacenter::leader() const {
  std::size_t found = servers;
  wait_for("a leader", [&] {
    for (std::size_t n = 0; n < servers; ++n) {
      if (processes_[n] && self(n, "state") == "Leader")
        found = n;
    }
    return found != servers;
  });
  return found;
}

void datacenter::wait_until_all_know_the_leader() const {
  wait_for("all agents to know the leader", [&] {
    for (std::size_t n = 0; n <= servers; ++n) {
      if (!knows_a_leader(port(n)))
        return false;
    }
    return true;
  });
}

std::uint64_t datacenter::term() const {
  std::string text;
  wait_for("the leader's term", [&] { return !(text = self(leader(), "term")).empty(); });
  return std::strtoull(text.c_str(), nullptr, 10);
}

double milliseconds_to_write(int port) {
  const auto began = clock::now();
  wait_for("an accepted write",
           [&] { return ask_once(port, http_request("PUT", "/v1/kv/first", "1")) == 200; });
  return std::chrono::duration<double, std::milli>(clock::now() - began).count();
}

}  // namespace troupe::bench
