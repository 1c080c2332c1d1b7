#include "actors/cluster/servers/server_list.hpp"

#include <tuple>
#include <utility>

#include "messages/cluster/consul_member.hpp"
#include "messages/cluster/feature_level.hpp"
#include "messages/cluster/server_tags.hpp"
#include "messages/consul/versions.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors::servers {

using messages::MemberEvent;
using messages::number_in_tag;
using messages::tag_of;

messages::RaftServer server_member::as_raft_server() const {
  messages::RaftServer server;
  server.set_id(id);
  server.set_node(node);
  server.set_address(messages::host_port(address, port));
  server.set_non_voter(non_voter);
  return server;
}

std::optional<server_member> read_server(const messages::Member& member,
                                         const std::string& datacenter) {
  const auto tags = messages::read_server_tags(member);
  if (!tags || tags->datacenter != datacenter)
    return std::nullopt;
  server_member server;
  server.id = tags->id;
  server.node = member.name();
  server.address = member.addr();
  server.port = tags->port;
  server.expect = number_in_tag(member, "expect").value_or(0);
  server.bootstrap = tag_of(member, "bootstrap") == "1";
  server.snapshot = tag_of(member, "snapshot");
  server.feature_level = number_in_tag(member, messages::feature_level_tag).value_or(0);
  server.version = tag_of(member, messages::troupe_version_tag);
  server.dev = tag_of(member, dev_tag) == "1";
  server.gossip_port = static_cast<std::uint16_t>(member.port());
  server.non_voter = tag_of(member, "read_replica") == "1" || tag_of(member, "nonvoter") == "1";
  server.runs_consul = messages::runs_consul(member);
  server.build = tag_of(member, "build");
  return server;
}

bool server_list::take(const MemberEvent& event) {
  bool changed = false;
  for (const auto& member : event.members()) {
    auto server = read_server(member, datacenter_);
    if (!server) {
      const auto former = names_.find(member.name());
      if (former != names_.end() && tag_of(member, "role") == "node") {
        take_absent(names_.extract(former).mapped().server);
        changed = true;
      }
      continue;
    }
    changed = true;
    server->is_alive = event.kind() != MemberEvent::FAILED;
    server->has_expired =
        event.kind() == MemberEvent::REAPED && member.status() == messages::Member::FAILED;
    if (event.kind() == MemberEvent::LEFT || event.kind() == MemberEvent::REAPED)
      take_absent(*server);
    else
      take_present(*server);
  }
  return changed;
}

void server_list::set_configuration(const messages::RaftConfiguration& configuration) {
  configured_addresses_.clear();
  for (const auto& server : configuration.servers()) {
    configured_addresses_[server.id()] = server.address();
    choose_name(server.id());
  }
}

void server_list::take_present(const server_member& server) {
  auto& known = names_[server.node];
  const auto before = std::exchange(known.server, server);
  const bool is_another = before.id != server.id;
  if (server.is_alive && (is_another || !before.is_alive))
    known.alive_since = ++came_alive_;
  choose_name(server.id);
  // A node that was wiped comes back with another id.
  if (is_another && !before.id.empty() && !choose_name(before.id))
    gone_.insert_or_assign(before.id, before);
}

void server_list::take_absent(const server_member& server) {
  names_.erase(server.node);
  const auto known = servers_.find(server.id);
  if (known != servers_.end() && known->second.node != server.node)
    return;
  std::erase_if(names_, [&](const auto& one) {
    return one.second.server.id == server.id && !one.second.server.is_alive;
  });
  if (!choose_name(server.id))
    gone_.insert_or_assign(server.id, server);
}

bool server_list::choose_name(const std::string& id) {
  const auto configured = configured_addresses_.find(id);
  const auto rank = [&](const named& one) {
    const bool is_configured = configured != configured_addresses_.end() &&
                               configured->second == one.server.as_raft_server().address();
    return std::tuple(one.server.is_alive, is_configured, one.alive_since);
  };
  const named* chosen = nullptr;
  for (const auto& [name, one] : names_) {
    if (one.server.id == id && (!chosen || rank(one) > rank(*chosen)))
      chosen = &one;
  }
  if (!chosen) {
    servers_.erase(id);
    return false;
  }
  servers_.insert_or_assign(id, chosen->server);
  gone_.erase(id);
  return true;
}

messages::KnownServers server_list::known(const std::string& source) const {
  messages::KnownServers all;
  all.set_source(source);
  for (const auto& [id, server] : servers_) {
    auto& one = *all.add_servers();
    one.set_id(id);
    one.set_node(server.node);
    one.set_datacenter(datacenter_);
    one.set_address(server.address);
    one.set_port(server.port);
    one.set_runs_consul(server.runs_consul);
    one.set_consul_version(server.build);
  }
  messages::consul_versions::keep_oldest_versions(all);
  return all;
}

}  // namespace troupe::actors::servers
