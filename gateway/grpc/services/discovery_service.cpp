// hashicorp.consul.serverdiscovery.ServerDiscoveryService
#include <algorithm>
#include <map>

#include "actors/authorization/own_request.hpp"
#include "actors/catalog/requests.hpp"
#include "actors/cluster/requests.hpp"
#include "gateway/grpc/services/services_actor.hpp"
#include "messages/dataplane/dataplane.pb.h"

namespace troupe::gateway::grpc {

namespace {

// A change of health ends the wait at once; a change of the voters is noticed after it.
constexpr std::int64_t voters_poll_ms = 2000;

template <class Instance>
bool is_alive(const Instance& instance) {
  return std::ranges::any_of(instance.checks(), [](const auto& check) {
    return check.check_id() == "serfHealth" && check.status() == "passing";
  });
}

// Only Raft says who is a server: clients send their tokens there, and others can register a
// service named "consul".
dataplane::Servers ready_servers(const messages::ServiceHealth& health,
                                 const messages::RaftServerRows& raft, bool wan) {
  std::map<std::string, dataplane::Servers::Server> by_id;
  for (const auto& instance : health.instances()) {
    const auto& node = instance.node();
    const auto is_voter = [&](const auto& server) {
      return server.voter() && server.id() == node.id() && server.node() == node.node();
    };
    if (instance.service().id() != "consul" || !is_alive(instance) ||
        !std::ranges::any_of(raft.servers(), is_voter))
      continue;
    auto& server = by_id[node.id()];
    server.set_id(node.id());
    const auto tagged = node.tagged_addresses().find("wan");
    server.set_address(wan && tagged != node.tagged_addresses().end() ? tagged->second
                                                                      : node.address());
    const auto& meta = instance.service().meta();
    if (const auto version = meta.find("version"); version != meta.end())
      server.set_version(version->second);
  }
  dataplane::Servers all;
  for (auto& [id, server] : by_id)
    *all.add_servers() = std::move(server);
  return all;
}

void fail_server_watches(services_actor& self, const messages::failure& why) {
  self.servers_query.on_failure(why, self.now());
  self.lan_servers.fail(status_of(why));
  self.wan_servers.fail(status_of(why));
}

// One blocking query serves all watchers.
void follow_servers(services_actor& self) {
  auto query = actors::as_this_node<messages::ServiceHealthQuery>();
  query.mutable_selection()->set_service("consul");
  query.mutable_options()->set_consistency(messages::STALE);
  self.servers_query.start(query);
  query.mutable_options()->set_wait_ms(voters_poll_ms);
  self.ask(std::move(query), [&self](const messages::result<messages::ServiceHealth>& found) {
    if (!found)
      return fail_server_watches(self, found.error());
    auto voters = actors::as_this_node<messages::RaftServersQuery>();
    voters.set_stale(true);
    self.ask(std::move(voters),
             [&self, health = *found](const messages::result<messages::RaftServerRows>& raft) {
               if (!raft)
                 return fail_server_watches(self, raft.error());
               // The list is empty while a cluster forms; clients would drop the server that they
               // have.
               if (const auto lan = ready_servers(health, *raft, false); !lan.servers().empty()) {
                 self.lan_servers.publish(lan.SerializeAsString());
                 self.wan_servers.publish(ready_servers(health, *raft, true).SerializeAsString());
               }
               self.servers_query.on_response(actors::position_of(health.meta()));
               follow_servers(self);
             });
  });
}

void watch_servers(services_actor& self, const call_ptr& rpc,
                   const dataplane::WatchServersRequest& request) {
  self.authenticate(rpc, services_actor::token_rule::must_be_named,
                    [&self, rpc, wan = request.wan()] {
                      self.watch(wan ? self.wan_servers : self.lan_servers, rpc);
                      if (self.servers_query.ticket() == 0)
                        follow_servers(self);
                    });
}

}  // namespace

void add_discovery_service(services_actor& self, method_table& methods) {
  methods["/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers"] =
      single_request<dataplane::WatchServersRequest>(
          std::bind_front(watch_servers, std::ref(self)));
}

}  // namespace troupe::gateway::grpc
