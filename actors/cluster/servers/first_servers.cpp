#include "actors/cluster/servers/first_servers.hpp"

#include <algorithm>
#include <functional>
#include <sstream>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "messages/version.hpp"

namespace troupe::actors::servers {

namespace {

std::vector<int> version_numbers(const std::string& version) {
  std::vector<int> numbers;
  std::istringstream text(version);
  for (int number = 0; text >> number; text.ignore())
    numbers.push_back(number);
  return numbers;
}

// Up to 0.13.0 a server initiates only if it is the first voter. So that one keeps its turn if it
// has bootstrap_expect, and otherwise the newest version goes first.
const server_member& initiator_among(const std::vector<server_member>& alive) {
  const auto first = std::ranges::find(alive, false, &server_member::non_voter);
  if (first != alive.end() && first->expect > 0)
    return *first;
  return *std::ranges::max_element(alive, {}, [](const server_member& one) {
    return std::tuple(one.expect > 0, version_numbers(one.version), !one.non_voter);
  });
}

template <class Servers, class Name>
std::string list_names(std::string_view label, const Servers& servers, Name name_of) {
  std::vector<std::string> names;
  for (const auto& each : servers) {
    if (std::string name = std::invoke(name_of, each); !name.empty())
      names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names.empty() ? "" : fmt::format("{}: {}", label, fmt::join(names, ", "));
}

// What keeps `own` from bootstrapping, however many servers have joined.
std::optional<bootstrap_wait> obstacle_for(const server_member& own, const server_list& known) {
  const server_member* expecting = own.expect > 0 ? &own : nullptr;
  const server_member* importer = nullptr;
  for (const auto& [id, server] : known.by_id()) {
    if (server.bootstrap)
      return bootstrap_wait{"a server in bootstrap mode has yet to add the others",
                            "Member " + server.node + " was started in bootstrap mode"};
    expecting = expecting == nullptr && server.expect > 0 ? &server : expecting;
    if (server.expect > 0 && server.expect != expecting->expect)
      return bootstrap_wait{
          "the servers have different values of bootstrap_expect",
          fmt::format("Member {} has bootstrap_expect = {}, but {} has {}", server.node,
                      server.expect, expecting->node, expecting->expect)};
    if (!server.snapshot.empty()) {
      importer = importer != nullptr ? importer : &server;
      if (server.snapshot != importer->snapshot)
        return bootstrap_wait{
            "the servers have different files as bootstrap_snapshot",
            "Members " + importer->node + " and " + server.node + " have different files"};
      if (!server.is_alive)
        return bootstrap_wait{"a server is down, and may be importing its bootstrap_snapshot",
                              "Down: " + server.node};
    }
    // It may return as the importer, which promises made to this server would then delay.
    if (server.is_alive && server.runs_consul && !own.snapshot.empty())
      return bootstrap_wait{"a server was last seen running Consul", "On Consul: " + server.node};
  }
  return std::nullopt;
}

}  // namespace

first_step next_step(const server_list& known, const std::string& self) {
  const auto own = known.by_id().find(self);
  if (own == known.by_id().end())
    return bootstrap_wait{"this server is not in the gossip pool"};
  if (auto obstacle = obstacle_for(own->second, known))
    return *std::move(obstacle);
  std::vector<server_member> alive;
  int expected = 0;
  for (const auto& [id, server] : known.by_id()) {
    if (!server.is_alive)
      continue;
    alive.push_back(server);
    expected = std::max(expected, server.expect);
  }
  const auto joined = [&alive] {
    return list_names("Joined", alive, [](const server_member& one) {
      return one.node + (one.non_voter ? " (read replica, not counted)" : "");
    });
  };
  if (expected == 0)
    return bootstrap_wait{"no live server has bootstrap_expect", joined()};
  if (const auto voters = std::ranges::count(alive, false, &server_member::non_voter);
      voters < expected)
    return bootstrap_wait{fmt::format("{} of the {} expected servers {} joined", voters, expected,
                                      voters == 1 ? "has" : "have"),
                          joined()};
  const auto importer =
      std::ranges::find_if(alive, [](const server_member& one) { return !one.snapshot.empty(); });
  const auto& initiator = importer != alive.end() ? *importer : initiator_among(alive);
  if (initiator.id != self)
    return bootstrap_wait{"another server has yet to start the first election",
                          "See the status of " + initiator.node};
  return ask_for_promises{std::move(alive)};
}

bool has_bootstrapped(const messages::RaftStatus& raft) {
  return raft.last_log_index() > 0 || !raft.leader_id().empty() || raft.cluster_id() != 0 ||
         raft.refilling();
}

bootstrap_wait explain_wait(const server_list& known, const std::string& self,
                            const messages::RaftStatus& own,
                            const std::vector<peer_status>& peers) {
  const auto member = [](const peer_status& one) {
    return one.raft && has_bootstrapped(*one.raft) ? one.server.node : "";
  };
  if (auto members = list_names("In the cluster", peers, member); !members.empty())
    return {"no leader has added it yet", std::move(members), true};
  const auto consul = [](const peer_status& one) {
    return one.server.runs_consul ? one.server.node : "";
  };
  if (auto names = list_names("On Consul", peers, consul); !names.empty())
    return {"a server was last seen running Consul", std::move(names)};
  const auto silent = [](const peer_status& one) { return one.raft ? "" : one.server.node; };
  if (auto names = list_names("No response", peers, silent); !names.empty())
    return {"a server does not respond on its RPC port", std::move(names)};
  const auto voter = [](const messages::RaftServer& one) {
    return one.non_voter() ? "" : one.node();
  };
  if (auto voters = list_names("Voters", own.configuration().servers(), voter); !voters.empty())
    return {"the first election needs the vote of every server", std::move(voters)};
  const auto step = next_step(known, self);
  const auto* wait = std::get_if<bootstrap_wait>(&step);
  return wait != nullptr ? *wait
                         : bootstrap_wait{"the servers have yet to agree on the first election"};
}

promise_outcome outcome_of(const std::vector<server_member>& asked,
                           const std::vector<promise_answer>& answers, const std::string& self) {
  for (const auto& answer : answers) {
    if (answer.has_log)
      return there_is_one{};
    const auto& servers = answer.configuration.servers();
    if (servers.empty())
      continue;
    const bool is_in_it = std::any_of(servers.begin(), servers.end(),
                                      [&](const auto& one) { return one.id() == self; });
    if (is_in_it)
      return begin_with{answer.configuration};
    return there_is_one{};
  }
  const bool all_promised =
      answers.size() == asked.size() &&
      std::all_of(answers.begin(), answers.end(), [](const auto& one) { return one.granted; });
  if (!all_promised)
    return not_yet{};
  begin_with first;
  auto level = messages::log_vocabulary;
  for (const auto& server : asked) {
    *first.configuration.add_servers() = server.as_raft_server();
    level = std::min(level, server.feature_level);
  }
  first.configuration.set_feature_level(level);
  return first;
}

}  // namespace troupe::actors::servers
