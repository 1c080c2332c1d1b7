// What the leader knows of the agents' own problems, and which agents do not report. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "actors/problems/consul_clients.hpp"
#include "actors/problems/kinds.hpp"
#include "messages/agent/agent.pb.h"

namespace troupe::actors::problems {

inline constexpr int reported_max = 100;  // by one agent

// An agent also reports when its problems change. It keeps the leader at 20 reports a second.
std::chrono::milliseconds report_interval(std::size_t members);
// Replaces those beyond reported_max by a notice.
m::AgentProblemReport make_report(const std::string& node, problem_set own);

class agent_reports {
 public:
  // A new leader continues from the list that it had as a follower.
  explicit agent_reports(const problem_set& inherited = {}, steady_time now = {});

  // Whatever a report says, its problems are about the agent that sent it.
  void receive(const m::AgentProblemReport& report, steady_time now);
  // Forgets agents that are not alive, and finds the silent ones among the others.
  void review(const m::Members& members, steady_time now);
  problem_set all() const;

  // They cannot report, so the servers do it for them.
  consul_clients consul;

 private:
  void keep(const std::string& node, problem_set found);

  std::map<std::string, steady_time> heard_;
  std::map<std::string, problem_set> problems_;  // by node; none is empty
};

}  // namespace troupe::actors::problems
