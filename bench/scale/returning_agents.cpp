// Agents that a partition kept away, and that all return at once:
//
//   returning_agents AGENT [BEFORE [AGENTS]]
//
// Each asks one server what the catalog has of its node, compares, and registers what is missing:
// 17 instances with a check each, first all of them, then, after another partition, none. What it
// asks and sends is what an agent's anti-entropy does. 10,000 agents share a few links here.
#include <atomic>
#include <chrono>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <unistd.h>

#include "actors/agent/registry/joined_steps.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/rpc/writes.hpp"
#include "bench/support/child_process.hpp"
#include "bench/support/datacenter_agents.hpp"
#include "bench/support/link_node.hpp"
#include "bench/support/load_client.hpp"
#include "bench/support/usage.hpp"
#include "bench/support/yardsticks.hpp"

namespace troupe::bench {

namespace {

namespace m = messages;
using clock = std::chrono::steady_clock;

constexpr int instances_of_each = 17;
constexpr int service_names = 3'500;
constexpr int links = 4;
constexpr int at_once_by_link = 64;
constexpr std::chrono::seconds answer_max{20};

m::Node node_of(int agent) {
  char id[37];
  std::snprintf(id, sizeof id, "00000000-0000-0000-0000-%012d", agent);
  m::Node node;
  node.set_id(id);
  node.set_node("node-" + std::to_string(agent));
  node.set_address("10.0.0.1");
  node.set_datacenter("dc1");
  return node;
}

// What an agent has: services of the datacenter's, each with a check that passes.
actors::local_state state_of(int agent, std::mt19937_64& random) {
  actors::local_state all({.datacenter = "dc1"}, random);
  const auto node = "node-" + std::to_string(agent);
  for (int i = 0; i < instances_of_each; ++i) {
    const auto number = agent * instances_of_each + i;
    const auto name = "s" + std::to_string(number % service_names);
    const auto id = name + "-" + std::to_string(number);
    actors::planned_service service;
    service.service.set_id(id);
    service.service.set_service(name);
    service.service.set_port(80);
    service.service.add_tags("blue");
    service.service.add_tags("v1");
    (*service.service.mutable_meta())["version"] = "1";
    service.service.mutable_weights()->set_passing(1);
    service.service.mutable_weights()->set_warning(1);
    all.put_service(service, actors::definition_origin::api, false);
    actors::planned_check check;
    check.shown.set_node(node);
    check.shown.set_check_id("service:" + id);
    check.shown.set_name("http");
    check.shown.set_status("passing");
    check.shown.set_output("HTTP GET http://10.0.0.1/: 200 OK");
    check.shown.set_service_id(id);
    check.shown.set_service_name(name);
    all.put_check(check, "", actors::definition_origin::api);
  }
  return all;
}

struct progress {
  std::atomic<int> next{0};
  std::atomic<int> ended{0};
  std::atomic<int> registered{0};
  std::atomic<int> failures{0};
  int agents = 0;
};

// One agent after the other.
struct playing {
  std::shared_ptr<progress> all;
  caf::actor server;
  std::mt19937_64 random;
  m::Node node;
  std::unique_ptr<actors::local_state> state;
  std::vector<actors::sync_step> steps;
  std::deque<actors::step_group> left;
};
using player = caf::stateful_actor<playing>;

void play_next(player* self);

void end_one(player* self, bool failed) {
  self->state.all->failures += failed ? 1 : 0;
  ++self->state.all->ended;
  play_next(self);
}

template <class Request, class Then>
void ask(player* self, Request request, Then then) {
  request.mutable_context()->set_this_node(true);
  self->request(self->state.server, answer_max, std::move(request))
      .then(std::move(then), [self](const caf::error&) { end_one(self, true); });
}

void send_next(player* self) {
  auto& now = self->state;
  if (now.left.empty())
    return end_one(self, false);
  m::Propose proposal;
  *proposal.mutable_command() = command_of(now.steps, now.left.front());
  now.left.pop_front();
  ask(self, std::move(proposal), [self](const m::CommandResult& outcome) {
    if (!outcome.error().empty() || !outcome.refusals().empty())
      return end_one(self, true);
    send_next(self);
  });
}

void play_next(player* self) {
  auto& now = self->state;
  const int agent = now.all->next++;
  if (agent >= now.all->agents)
    return self->quit();
  now.node = node_of(agent);
  now.state = std::make_unique<actors::local_state>(state_of(agent, now.random));
  m::NodeChecksQuery checks_query;
  checks_query.set_node(now.node.node());
  ask(self, std::move(checks_query), [self](const m::HealthChecks& checks) {
    m::NodeServicesQuery services_query;
    services_query.set_node(self->state.node.node());
    ask(self, std::move(services_query), [self, checks](const m::NodeServices& services) {
      auto& current = self->state;
      compare_with_catalog(*current.state, current.node, services, checks);
      current.steps = pending_steps(*current.state, current.node);
      current.left = actors::join_steps(current.steps);
      current.all->registered += static_cast<int>(current.steps.size());
      send_next(self);
    });
  });
}

caf::behavior play(player* self, const std::shared_ptr<progress>& all, const caf::actor& server) {
  self->state.all = all;
  self->state.server = server;
  play_next(self);
  return {[](caf::ok_atom) {}};
}

void return_all(const char* what, const child& server, std::vector<caf::actor>& ways,
                std::deque<link_node>& nodes, int agents) {
  const auto all = std::make_shared<progress>();
  all->agents = agents;
  const auto cpu = server.cpu_seconds();
  const auto began = clock::now();
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    for (int each = 0; each < at_once_by_link; ++each)
      nodes[i].system().spawn(play, all, ways[i]);
  }
  while (all->ended < agents)
    usleep(1'000);
  const auto cost = server.cpu_seconds() - cpu;
  std::printf(
      "  %-24s %6d registered, %d agents failed; CPU %.0f us per agent, %.1f us per instance; %.1f "
      "s\n",
      what, all->registered.load(), all->failures.load(), cost * 1e6 / agents,
      cost * 1e6 / agents / instances_of_each,
      std::chrono::duration<double>(clock::now() - began).count());
}

void run(const std::string& binary, const std::filesystem::path& home, int agents) {
  const std::string id = "11111111-2222-3333-4444-555555555555";
  const agent_ports ports;
  const child server =
      start_one_server(binary, home, ports, {"-node-id=" + id, "-log-level=error"});
  while (ask_once(ports.http, http_request("PUT", "/v1/kv/a", "v")) != 200)
    usleep(10'000);
  std::printf("%s\n", binary.c_str());
  std::deque<link_node> nodes;
  std::vector<caf::actor> ways;
  for (int i = 0; i < links; ++i) {
    nodes.emplace_back("link-" + std::to_string(i));
    ways.push_back(nodes.back().to(id, static_cast<std::uint16_t>(ports.server)));
  }
  return_all("all instances new", server, ways, nodes, agents);
  return_all("all instances in sync", server, ways, nodes, agents);
  std::fflush(stdout);
}

}  // namespace

}  // namespace troupe::bench

int main(int argc, char** argv) {
  troupe::bench::check_arguments(
      argc, argv, "Ppn",
      "returning_agents AGENT [BEFORE [AGENTS]]\n\n"
      "Anti-entropy of many agents that return at once after a partition.\n"
      "BEFORE: another build to compare with. AGENTS: how many (default: 10000).");
  using namespace troupe::bench;
  return compare_builds(argc, argv, 10'000, run);
}
