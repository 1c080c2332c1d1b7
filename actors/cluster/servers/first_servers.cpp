#include "actors/cluster/servers/first_servers.hpp"

#include <algorithm>
#include <sstream>
#include <tuple>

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

}  // namespace

first_step next_step(const server_list& known, const std::string& self) {
  const auto own = known.by_id().find(self);
  if (own == known.by_id().end() || own->second.expect <= 0)
    return wait_for_others{};
  const int expected = own->second.expect;
  std::vector<server_member> alive;
  int voters = 0;
  const server_member* importer = nullptr;
  for (const auto& [id, server] : known.by_id()) {
    if (server.bootstrap)
      return wait_for_others{"member " + server.node +
                             " was started in bootstrap mode; it will add this server"};
    if (server.expect > 0 && server.expect != expected)
      return wait_for_others{"member " + server.node +
                             " has bootstrap_expect = " + std::to_string(server.expect) +
                             ", but this server has " + std::to_string(expected)};
    if (!server.snapshot.empty()) {
      importer = importer != nullptr ? importer : &server;
      if (server.snapshot != importer->snapshot)
        return wait_for_others{"members " + importer->node + " and " + server.node +
                               " have different files as bootstrap_snapshot"};
      if (!server.is_alive)
        return wait_for_others{"member " + server.node +
                               " is down, and may be importing its bootstrap_snapshot"};
    }
    if (!server.is_alive)
      continue;
    // It may return as the importer, which promises made to this server would then delay.
    if (server.runs_consul && !own->second.snapshot.empty())
      return wait_for_others{"member " + server.node + " was last seen running Consul"};
    voters += server.non_voter ? 0 : 1;
    alive.push_back(server);
  }
  if (voters < expected || (importer != nullptr ? *importer : initiator_among(alive)).id != self)
    return wait_for_others{};
  return ask_for_promises{std::move(alive)};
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
