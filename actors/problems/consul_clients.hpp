// What the leader concludes about Consul's clients from the servers' reports. Pure.
#pragma once

#include <map>
#include <set>
#include <string>

#include "actors/problems/kinds.hpp"
#include "messages/cluster/consul_member.hpp"

namespace troupe::actors::problems {

class consul_clients {
 public:
  // Only of a server. It replaces that server's last one.
  void receive(const m::AgentProblemReport& report);
  void review(const m::Members& members, steady_time now);

  // A client is rejected once every server that serves Consul has rejected its address, so one
  // server with a wrong certificate takes no client out of discovery. Behind NAT or at a shared
  // address, it is rejected once no server has had its connection for longer than between its
  // syncs.
  const m::consul_verdicts& verdicts() const { return verdicts_; }
  problem_set problems_of(const m::Member& client) const;

 private:
  struct evidence {
    bool is_connected = false;
    std::size_t rejections = 0;  // by so many servers
    std::string rejection;
    std::set<std::string> unserved;
    bool has_names = false;
  };

  // False: a server's connections are not all known.
  bool gather(const std::set<std::string>& servers);

  std::map<std::string, m::AgentProblemReport> by_server_;
  std::map<std::string, evidence> by_address_;
  std::map<std::string, std::string> source_addresses_;  // of the nodes that are connected by name
  std::map<std::string, steady_time> unconnected_since_;
  m::consul_verdicts verdicts_;
};

}  // namespace troupe::actors::problems
