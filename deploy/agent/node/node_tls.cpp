// Certificates, as a node's configuration has them: loaded at the start, and anew by each reload.
#include <algorithm>
#include <cstdint>
#include <utility>

#include "actors/cluster_view/server_facts.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/log_limit.hpp"
#include "deploy/agent/config/agent_tls_contexts.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

namespace net = actors::net;

namespace {

void log_rejected_server(const net::peer_identity& server, const std::string& why) {
  static actors::log_limit limit;
  if (limit.may_tell())
    actors::log::warn(
        "tls: handshake with server {} failed: {}; check that the server has TLS enabled and that "
        "both agents trust the same CA",
        server.text(), why);
}

}  // namespace

// All or none of it changes.
messages::result<void> node_security::load_tls(const agent_config& from) const {
  auto loaded = load_tls_contexts(config, from.resolved_tls, data.directory->path());
  if (!loaded)
    return loaded.error();
  const bool loses_context =
      (tls.grpc->load() && !loaded->grpc) || (tls.checks->load() && !loaded->checks);
  if (loaded->missing && loses_context)
    return *loaded->missing;
  for (const auto& warning : loaded->warnings)
    actors::log::warn("agent: {}", warning);
  tls.https->store(std::move(loaded->https));
  tls.dns->store(std::move(loaded->dns));
  tls.grpc->store(std::move(loaded->grpc));
  tls.accepting->store(std::move(loaded->rpc_server));
  tls.dialling->store(std::move(loaded->rpc_client));
  tls.checks->store(std::move(loaded->checks));
  std::int64_t first_expiry = 0;
  for (const auto& each : {tls.https, tls.dns, tls.grpc, tls.accepting, tls.dialling}) {
    const auto context = each->load();
    if (!context || !context->certificate())
      continue;
    const auto expiry = context->certificate()->not_after_unix_s;
    first_expiry = first_expiry == 0 ? expiry : std::min(first_expiry, expiry);
  }
  view.facts->certificate_expires = first_expiry;
  return {};
}

void node_security::seal_links(actors::link::link_options& options) const {
  const auto& given = config.resolved_tls;
  if (config.server && (given.has_certificate() || config.enrollment.wanted))
    options.accepted_stream = net::accept_tls_or_plain(
        tls.accepting, [refuses = given.refuses_plain_links] { return refuses; });
  options.wants_certificate = given.refuses_plain_links;
  options.enrolls_others = config.server && config.enrollment.gives_certificates();
  if (given.seals_links)
    options.stream_to = [known = tls.dialling, checks = given.checks_server_names,
                         domain = config.domain](const std::string& datacenter) {
      return net::dial_tls(known, checks ? server_name_of(datacenter, domain) : std::string(),
                           log_rejected_server);
    };
  if (given.checks_server_names)
    options.proves_server = [domain = config.domain, own = config.datacenter,
                             federation = view.datacenters](const actors::m::LinkGreeting& greeting,
                                                            const net::peer_identity& peer) {
      const auto& claimed = greeting.datacenter();
      return names_a_server(peer.names, claimed, domain,
                            claimed == own || federation->load()->find(claimed) != nullptr);
    };
}

}  // namespace troupe::agent
