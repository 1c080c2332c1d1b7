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
  void review(const m::Members& members);

  // A client is rejected once every server that serves Consul has rejected it. So one server with
  // a wrong certificate takes no client out of discovery.
  const m::consul_verdicts& verdicts() const { return verdicts_; }
  problem_set problems_of(const m::Member& client) const;

 private:
  struct evidence {
    bool is_connected = false;
    std::size_t rejections = 0;  // by so many servers
    std::string rejection;
    std::set<std::string> unserved;
  };

  void gather(const std::set<std::string>& servers);

  std::map<std::string, google::protobuf::RepeatedPtrField<m::ConsulCaller>> by_server_;
  std::map<std::string, evidence> by_address_;
  m::consul_verdicts verdicts_;
};

}  // namespace troupe::actors::problems
