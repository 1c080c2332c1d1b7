#include "actors/problems/agent_reports.hpp"

#include <algorithm>
#include <unordered_set>
#include <utility>

#include "actors/problems/problem_list.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/feature_level.hpp"

namespace troupe::actors::problems {

namespace {

constexpr int missed_reports_max = 3;

m::Problem overflow(const std::string& node) {
  return make_problem(
      {"agent_unchecked", unknown, "The agent on " + node + " has more problems", {}, node});
}

m::Problem silent_agent(const m::Member& member) {
  const auto& node = member.name();
  const auto* program = m::runs_consul(member) ? " runs Consul" : " predates 0.12.0";
  if (!member.tags().contains(m::troupe_version_tag))
    return make_problem({"agent_version", warning, "The agent on " + node + program, {}, node});
  return make_problem({.kind = "agent_silent",
                       .severity = unknown,
                       .title = "The agent on " + node + " does not report to the leader",
                       .node = node,
                       .caused_by = {problem_id("agent", node)}});
}

// So that a limit drops the least important.
void put_critical_first(problem_set& all) {
  std::ranges::stable_partition(all, [](const auto& each) { return each.severity() == critical; });
}

}  // namespace

std::chrono::milliseconds report_interval(std::size_t members) {
  return std::max<std::chrono::milliseconds>(10s, 50ms * members);
}

m::AgentProblemReport make_report(const std::string& node, problem_set own) {
  if (std::ssize(own) > reported_max) {
    put_critical_first(own);
    own.resize(reported_max);
    own.back() = overflow(node);
  }
  m::AgentProblemReport report;
  report.set_node(node);
  report.mutable_problems()->Assign(own.begin(), own.end());
  return report;
}

agent_reports::agent_reports(const problem_set& inherited, steady_time now) {
  for (const auto& problem : inherited) {
    if (problem.node().empty())
      continue;
    problems_[problem.node()].push_back(problem);
    heard_[problem.node()] = now;
  }
}

void agent_reports::keep(const std::string& node, problem_set found) {
  if (found.empty())
    problems_.erase(node);
  else
    problems_[node] = std::move(found);
}

void agent_reports::receive(const m::AgentProblemReport& report, steady_time now) {
  const auto& node = report.node();
  problem_set found;
  for (const auto& each : report.problems()) {
    const auto* of = find_kind(each.kind());
    const auto& severity = each.severity();
    if (of == nullptr || !of->is_of_agent() ||
        (severity != critical && severity != warning && severity != unknown)) {
      found.push_back(overflow(node));  // a newer agent's
      continue;
    }
    auto& added = found.emplace_back(
        make_problem({of->name, severity, each.title(), each.detail(), node, each.service(),
                      of->name == "slow_disk" ? node : each.subject()}));
    if (!each.arguments().empty())
      added.add_arguments(each.arguments(0));
    added.set_remedy(each.remedy());
    added.set_since(std::max<std::int64_t>(each.since(), 0));
    *added.mutable_caused_by() = each.caused_by();
    if (of->name != "service_lost")
      added.add_caused_by(problem_id("agent", node));
  }
  heard_[node] = now;
  keep(node, std::move(found));
}

void agent_reports::review(const m::Members& members, steady_time now) {
  const auto limit =
      missed_reports_max * report_interval(static_cast<std::size_t>(members.members_size()));
  consul.review(members, now);
  const auto before = std::exchange(heard_, {});
  for (const auto& member : members.members()) {
    if (member.status() != m::Member::ALIVE)
      continue;
    const auto known = before.find(member.name());
    const auto heard = heard_[member.name()] = known == before.end() ? now : known->second;
    if (m::is_consul_client(member))
      keep(member.name(), consul.problems_of(member));
    else if (now - heard > limit || !member.tags().contains(m::troupe_version_tag))
      keep(member.name(), {silent_agent(member)});
  }
  std::erase_if(problems_, [&](const auto& each) { return !heard_.contains(each.first); });
}

problem_set agent_reports::all() const {
  problem_set found;
  // Each distinct problem first, so that one that every node has displaces no other.
  std::unordered_set<std::string_view> ids;
  std::vector<const m::Problem*> distinct;
  std::vector<const m::Problem*> repeated;
  for (const auto& [node, own] : problems_) {
    for (const auto& each : own)
      (ids.insert(each.id()).second ? distinct : repeated).push_back(&each);
  }
  distinct.insert(distinct.end(), repeated.begin(), repeated.end());
  for (const auto* each : distinct) {
    if (std::ssize(found) == listed_max) {
      found.push_back(unchecked("all agents", "They report too many problems"));
      break;
    }
    found.push_back(*each);
  }
  return found;
}

}  // namespace troupe::actors::problems
