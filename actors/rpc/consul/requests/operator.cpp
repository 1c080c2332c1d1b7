// Status, Raft, autopilot, the keyring and events.

#include "actors/rpc/consul/exchange.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/cluster/autopilot.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/gossip/event_names.hpp"
#include "messages/gossip/gossip.pb.h"
#include "messages/proposal.pb.h"

namespace troupe::actors::consul {

namespace {

void read_raft_status(exchange& with, const m::RaftStatusQuery& /*request*/, m::RaftStatus& out) {
  with.concurrently([&] {
    out.set_leader_address(with.read("Status.Leader", object())->bytes);
    for (const auto& peer : with.read("Status.Peers", object())->items)
      out.mutable_configuration()->add_servers()->set_address(peer.bytes);
  });
}

void read_raft_servers(exchange& with, const m::RaftServersQuery& /*request*/,
                       m::RaftServerRows& out) {
  with.decode(
      with.read("Operator.RaftGetConfiguration", with.arguments()).with_members({"Servers"}), out);
}

void remove_raft_server(exchange& with, const m::OperateRaft& request, m::Done& /*out*/) {
  if (!request.has_remove())
    return with.fail(unsupported("a leadership transfer"));
  const auto& server = request.remove();
  with.write(
      server.id().empty() ? "Operator.RaftRemovePeerByAddress" : "Operator.RaftRemovePeerByID",
      object({{"ID", server.id()}, {"Address", server.address()}}));
}

void read_autopilot(exchange& with, const m::AutopilotConfigurationQuery& /*request*/,
                    m::AutopilotConfigurations& out) {
  with.decode(with.query("Operator.AutopilotGetConfiguration", object())
                  .with_members({"CleanupDeadServers"}),
              *out.add_configurations());
}

void set_autopilot(exchange& with, const m::AutopilotConfigurationSet& command,
                   m::CommandResult& out) {
  auto configuration = with.encode(command.configuration());
  set(configuration, "ModifyIndex", command.modify_index());
  const auto& matched = *with.write("Operator.AutopilotSetConfiguration",
                                    object({{"Config", configuration}, {"CAS", command.cas()}}));
  out.set_done(!command.cas() || matched.bits != 0);
}

void read_autopilot_state(exchange& with, const m::AutopilotStateQuery& /*request*/,
                          m::AutopilotState& out) {
  const auto state = with.read("Operator.AutopilotState", object());
  with.decode(
      object({{"healthy", *state["Healthy"]}, {"failure_tolerance", *state["FailureTolerance"]}}),
      out);
  for (const auto& server : state["Servers"].items()) {
    auto& row = *out.add_servers();
    for (const auto* part : {"Server", "Stats", "Health"})
      with.decode(*server[part], row);
    row.set_status(server["State"]->bytes);
  }
}

void operate_keyrings(exchange& with, const m::OperateKeyrings& request, m::Keyrings& out) {
  auto arguments = with.arguments();
  set(arguments, "Operation", keyring_operations.at(request.operation()));
  with.query_into("Internal.KeyringOperation", std::move(arguments), out, "pools=Responses");
}

void fire_event(exchange& with, const m::FireUserEvent& request, m::Done& /*out*/) {
  if (!request.name().starts_with(m::event_pool_prefix))
    return with.fail(unsupported("this event"));
  // The server adds the prefix. Any server may fire it, as during an election.
  with.write("Internal.EventFire",
             object({{"Name", request.name().substr(m::event_pool_prefix.size())},
                     {"Payload", request.payload()},
                     {"AllowStale", true}}));
}

}  // namespace

void add_operator_rows(request_table& table) {
  table.coded("", read_raft_status);
  table.coded("stale=AllowStale", read_raft_servers);
  table.coded("remove transfer", remove_raft_server);
  table.coded("", read_autopilot);
  table.coded("configuration cas modify_index", set_autopilot);
  table.coded("", read_autopilot_state);
  table.coded(
      "operation key=Key relay_factor=RelayFactor local_only=LocalOnly "
      "by_another_datacenter=Forwarded",
      operate_keyrings);
  table.coded("name payload", fire_event);

  table.refuse("upgrade commands", "UpgradeStatusQuery FinalizeUpgrade");
  table.refuse("cluster identity commands", "DiscardCluster ClusterAdopt");
  table.refuse("a troupe snapshot", "RestoreState");
  table.refuse("replication commands", "ReplicationStatusQuery ReplicationSourceSet");
  table.refuse("external checks", "CheckerReport ExternalChecksQuery");
  table.refuse("exclude_unresponsive_nodes", "ObserverReport");
  table.refuse("a lookup in several datacenters", "LookupSourcesQuery");
  table.refuse("cluster peering",
               "PeeringTokenRequest PeeringEstablishRequest PeeringDeleteRequest PeeringsQuery "
               "PeerExportsQuery PeerNamesQuery PeeringWrite ImportedServicesQuery");
  table.refuse("a server's own request",
               "ReapTombstones CoordinateUpdates ClusterIdSet StateCheck CaRootSet CaUpdate "
               "JoinTokenUse");
}

}  // namespace troupe::actors::consul
