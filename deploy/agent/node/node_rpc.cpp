// Starts a node's routers and its links to other nodes.
#include <utility>

#include <caf/send.hpp>

#include "actors/authorization/own_request.hpp"
#include "actors/cluster/servers/server_keeper_actor.hpp"
#include "actors/cluster/servers/server_rejoin.hpp"
#include "actors/cluster_view/server_facts.hpp"
#include "actors/external_check/registration.hpp"
#include "actors/gossip_member/endpoint.hpp"
#include "actors/lookup/lookup_actor.hpp"
#include "actors/net/pem_files.hpp"
#include "actors/rpc/consul/channel.hpp"
#include "actors/rpc/consul/inbound/inbound_channel.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/signing_limit.hpp"
#include "actors/rpc/transport/link_directory.hpp"
#include "actors/rpc/transport/peer_links_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "deploy/agent/config/agent_tls.hpp"
#include "deploy/agent/node/bootstrap_snapshot.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "deploy/agent/node/node_parts.hpp"
#include "messages/network/host_port.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/catalog/tag_fence.hpp"

namespace troupe::agent {

using messages::result;

namespace {

actors::consul::local_agent consul_client_of(const agent_config& config) {
  const auto ttl = std::min({config.acl.token_ttl, config.acl.policy_ttl, config.acl.role_ttl});
  return {config.node_name, config.datacenter, std::chrono::floor<std::chrono::milliseconds>(ttl),
          config.primary_datacenter};
}

// Certificates only: such a file may hold a key too.
std::vector<std::string> manual_roots_of(const actors::net::tls_settings& tls) {
  namespace net = actors::net;
  std::vector<std::string> all;
  const auto add = [&all](const result<net::certificate_list>& found) {
    for (std::size_t i = 0; found && i < found->size(); ++i) {
      if (auto pem = messages::certificates::certificate_pem((*found)[i].get()))
        all.push_back(*std::move(pem));
    }
  };
  if (const auto file = net::read_pem_file(tls.ca_file))
    add(net::parse_certificates(*file));
  if (!tls.ca_path.empty())
    add(net::read_certificate_directory(tls.ca_path));
  return all;
}

void serve_consul(const agent_config& config, const actors::node_context& node,
                  const cluster_view& view, actors::link::link_options& options) {
  const auto trust = [&tls = config.resolved_tls, state = node.state, &server = view.leads] {
    actors::consul::tls_trust found{
        {}, manual_roots_of(tls.internal), tls.checks_server_names, server.shown_index()};
    // The client watches the roots from then on, so they may be outdated or missing.
    if (const auto txn = storage::read_transaction::open(*state))
      found.roots.mutable_meta()->set_index(storage::read_ca_roots(*txn, found.roots));
    return found;
  };
  options.consul_callers = view.consul_callers;
  options.accept_consul = [inbound = actors::consul::inbound_options{view.consul_callers, trust}](
                              actors::io_thread& home, auto stream, const auto& opening) {
    return actors::consul::make_inbound_channel(home, std::move(stream), opening, inbound);
  };
}

bool intentions_allow_by_default(const agent_config& config) {
  const auto& policy = config.default_intention_policy;
  return policy.empty() ? !config.acl.enabled || config.acl.default_policy == "allow"
                        : policy == "allow";
}

}  // namespace

find_raft_peer cluster_view::raft_peer_finder() const {
  return [known = servers](const std::string& server) {
    const auto found = known->find({server});
    return found ? std::optional(found->raft_peer) : std::nullopt;
  };
}

actors::router::other_servers rpc_actors::other_servers() const {
  actors::router::other_servers others;
  others.find =
      [known = view.servers](const std::string& server) -> std::optional<actors::router_actor> {
    const auto found = known->find({server});
    return found ? std::optional(found->router) : std::nullopt;
  };
  others.ids = [known = view.servers, own = config.datacenter] {
    std::vector<std::string> ids;
    for (const auto all = known->all(); const auto& [server, link] : *all) {
      if (link.server.datacenter() == own)
        ids.push_back(server.value);
    }
    return ids;
  };
  others.ever_knew_any = [known = view.servers] { return known->ever_knew_any(); };
  if (!config.server)
    others.pool_members = members.counter();
  if (!members.gossip->wan())
    return others;
  others.of = [known = view.datacenters](
                  const std::string& name) -> std::optional<std::vector<std::string>> {
    const auto all = known->load();
    const auto* found = all->find(name);
    return found ? std::optional(found->ids) : std::nullopt;
  };
  others.datacenters = [known = view.datacenters, own = config.datacenter] {
    std::vector<std::string> names;
    for (const auto all = known->load(); const auto& one : all->datacenters)
      names.push_back(one.name);
    return names.empty() ? std::vector{own} : names;
  };
  others.expected_datacenters = [known = view.datacenters, own = config.datacenter] {
    const auto all = known->load();
    std::vector names{own};
    for (const auto& one : all->datacenters) {
      if (one.name != own)
        names.push_back(one.name);
    }
    names.insert(names.end(), all->unseen.begin(), all->unseen.end());
    return names;
  };
  others.older_server = [known = view.datacenters](unsigned level) {
    return known->load()->older_server(level);
  };
  return others;
}

void rpc_actors::start_routers() {
  const auto lookups = actors::lookup::start(host.context);
  const auto signing = std::make_shared<actors::signing_limit>();
  for (std::size_t i = 0; i < host.threads.size(); ++i) {
    const auto context = host.context.on(*host.threads[i]);
    actors::router::router_needs needs;
    needs.connect_enabled = config.connect.enabled;
    needs.intentions_allow_by_default = intentions_allow_by_default(config);
    needs.others = other_servers();
    needs.calls = calls;
    needs.handlers = host.handlers[i];
    if (config.server) {
      needs.kv_shard = server.readers[i].kv_shard;
      needs.catalog = server.readers[i].catalog;
      needs.state_reader = server.readers[i].state_reader;
      needs.limits = limits;
      needs.searches_for_relays = i == 0;
      needs.signing = signing;
      needs.sessions = server.sessions;
      needs.prepare_registration = [this](messages::RegisterRequest& request) {
        const auto& state = data.storage.machine->state();
        const auto fenced = storage::enforce_tag_fence(state, request);
        return fenced && config.external_checks.enabled
                   ? actors::external::prepare_registration(state, request)
                   : fenced;
      };
      if (config.enrollment.gives_certificates())
        needs.enrollment = [this] {
          auto terms = security.enrollment_terms();
          terms.set_excludes_nodes(members.exclusion->load()->enabled == true);
          return terms;
        };
      give_access(needs, *host.threads[i]);
    } else {
      needs.agent_token = [own = security.tokens] { return own_token(*own); };
    }
    routers.push_back(actors::router::start(context, needs));
    if (config.server)
      server.readers[i].attach(routers.back());
    needs.others.ever_knew_any = {};
    own_routers.push_back(config.server ? routers.back()
                                        : actors::router::start(context, std::move(needs)));
  }
  caf::anon_send(lookups, routers.front());
  host.context.router = routers.front();
  host.context.waiting_router = own_routers.front();
}

// Other servers and client agents reach this one by its links from here on.
result<void> rpc_actors::start_links() {
  actors::link::peer_links_needs needs;
  needs.own.set_node_id(data.id);
  needs.own.set_node(config.node_name);
  needs.own.set_datacenter(config.datacenter);
  needs.own.set_server(config.server);
  needs.own.set_gossip_address(data.gossip_address());
  needs.options.is_own_address =
      [own = data.gossip_address(), identity = members.gossip->identity()](
          const std::string& address) { return address == own || address == identity().alias; };
  if (config.server && config.drill.empty())
    needs.listen = {config.bind_addr, static_cast<std::uint16_t>(config.ports.server)};
  needs.dial_from = config.bind_addr;
  needs.directory = view.servers;
  for (std::size_t i = 0; i < host.threads.size(); ++i)
    needs.routers.push_back({host.threads[i].get(), routers[i]});
  needs.routers.push_back({host.control_thread.get(), routers.back()});
  needs.reserves_last_router = true;
  if (config.server)
    needs.limits = limits;
  needs.options.request_timeout = config.limits.rpc_client_timeout;
  needs.options.greeting_timeout = config.limits.rpc_handshake_timeout;
  if (const auto most = config.limits.rpc_max_conns_per_client; most > 0)
    needs.options.inbound_per_address_max = most;
  else
    needs.options.inbound_per_address_max = needs.options.inbound_max;
  if (!config.server) {
    needs.options.pool_members = members.counter();
    needs.options.on_replaced = actors::servers::make_rejoiner(host.context);
  }
  track_seen_state(needs.options);
  security.seal_links(needs.options);
  security.identify_peers(needs.options);
  if (config.server && config.serve_consul)
    serve_consul(config, host.context, view, needs.options);
  needs.options.consul = actors::consul::make_protocol(
      consul_client_of(config), needs.options.stream_to != nullptr,
      [rejected = security.is_rejected_by_consul](bool is_accepted) { *rejected = !is_accepted; });
  // A client has no Raft to protect, and a request that stays on one thread wakes no other.
  auto& home = config.server ? *host.control_thread : *host.threads.front();
  auto opened = actors::link::start(host.context.on(home), std::move(needs));
  if (!opened)
    return opened.error();
  links = opened->actor;
  start_server_keeper();
  return {};
}

void rpc_actors::start_server_keeper() {
  actors::servers::server_keeper_settings wishes;
  wishes.tell_links = [to = links](const actors::m::KnownServers& known) {
    caf::anon_send(to, known);
  };
  wishes.import_snapshot = snapshot_importer(*data.directory, config);
  wishes.wait = view.bootstrap_wait;
  if (may_yield(config))
    wishes.yield = [this](const std::string& address) { data.yield(address); };
  wishes.elects_itself_later = data.defers_bootstrap();
  actors::servers::start(host.context, std::move(wishes));
}

// As the LAN pool prints it.
std::string node_data::gossip_address() const {
  const auto ip = actors::gossip::ip_address::parse(config.advertise_addr);
  return ip ? messages::host_port(ip->text(), std::to_string(config.ports.serf_lan))
            : std::string();
}

}  // namespace troupe::agent
