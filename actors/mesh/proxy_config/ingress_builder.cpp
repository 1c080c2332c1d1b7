#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/core.h>
#include <google/protobuf/util/message_differencer.h>

#include "actors/mesh/proxy_config/gateway_builders.hpp"
#include "actors/mesh/proxy_config/missing_input.hpp"
#include "actors/mesh/proxy_config/upstream_builder.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::proxy_config {

namespace {

void expand_wildcard(const m::ProxyConfig* previous, watch_source& watches, missing_input& missing,
                     m::IngressListener& listener, m::ProxyConfig& config) {
  auto& services = *listener.mutable_services();
  const auto found = std::ranges::find(services, "*", &m::IngressService::name);
  if (found == services.end())
    return;
  const auto wildcard = std::move(*found);
  services.erase(found);
  const auto input = watch_links(config.service().service(), watches);
  const auto* links = missing.require(input, "the services of its wildcard");
  if (const auto* failure = input.failure())
    config.add_warnings("the services of the wildcard are unknown: " + m::text_of(*failure));
  if (input.is_unknown() && previous != nullptr) {
    // The wildcard is new and may have replaced their names.
    for (const auto& old : previous->ingress().listeners()) {
      if (old.port() == listener.port() && old.protocol() == listener.protocol())
        services = old.services();
    }
  }
  if (links == nullptr)
    return;
  std::set<std::string> listed;
  for (const auto& service : services)
    listed.insert(m::folded(service.name()));
  for (const auto& link : links->services()) {
    const auto& name = link.service().name();
    // Also links by name: they may be of the entry's previous or next version.
    if (link.port() == listener.port() && link.protocol() == listener.protocol() &&
        listed.insert(m::folded(name)).second)
      (*services.Add() = wildcard).set_name(name);
  }
}

// The entry's settings over those of the gateway's service-defaults.
m::Upstream ingress_upstream(const m::ProxyConfig& config, const m::IngressService& service) {
  const auto& defaults = config.ingress().defaults();
  auto upstream = m::gateway_upstream(config.gateway_upstreams(), service.name());
  *upstream.mutable_mesh_gateway() = config.service().proxy().mesh_gateway();
  auto& settings = *upstream.mutable_config()->mutable_fields();
  const auto limit = [&](const char* key, std::uint32_t own, std::uint32_t general) {
    if (const auto value = own > 0 ? own : general; value > 0)
      (*settings["limits"].mutable_struct_value()->mutable_fields())[key].set_number_value(value);
  };
  limit("MaxConnections", service.max_connections(), defaults.max_connections());
  limit("MaxPendingRequests", service.max_pending_requests(), defaults.max_pending_requests());
  limit("MaxConcurrentRequests", service.max_concurrent_requests(),
        defaults.max_concurrent_requests());
  auto check = defaults.passive_health_check();
  check.MergeFrom(service.passive_health_check());
  if (google::protobuf::Struct fields;
      check.ByteSizeLong() > 0 && m::from_json(m::to_json(check), fields))
    *settings["passive_health_check"].mutable_struct_value() = std::move(fields);
  return upstream;
}

// A service has one cluster, however many listeners lead to it.
void add_ingress_upstreams(upstream_list& upstreams, m::ProxyConfig& config) {
  std::map<std::string, const m::Upstream*> added;
  for (const auto& listener : config.ingress().listeners()) {
    for (const auto& service : listener.services()) {
      const auto definition = ingress_upstream(config, service);
      auto& first = added[service.name()];
      if (first == nullptr)
        first = &upstreams.add(definition).definition();
      else if (!google::protobuf::util::MessageDifferencer::Equals(*first, definition))
        config.add_warnings(fmt::format(
            "service {}: the limits and passive health check of its first listener also apply on "
            "port {}",
            m::go_quote(service.name()), listener.port()));
    }
  }
}

m::IngressLeafQuery ingress_leaf_query(const agent_facts& agent, m::ProxyConfig& config) {
  auto names = m::certificates::builtin_tls_hosts(config.ingress());
  const std::string wildcard(m::certificates::ingress_wildcard);
  for (const auto& domain : agent.dns_domains) {
    if (domain.empty())
      continue;
    names.insert(m::certificates::tls_name_of(wildcard + domain));
    names.insert(
        m::certificates::tls_name_of(fmt::format("{}{}.{}", wildcard, agent.datacenter, domain)));
  }
  names.erase("");
  auto domains = agent.dns_domains;
  domains.emplace_back("consul");
  m::IngressLeafQuery query;
  query.set_service(config.service().service());
  for (const auto& name : names) {
    if (m::certificates::is_node_name(name, domains, {agent.datacenter}))
      config.add_warnings("the gateway's certificate lacks the name " + m::go_quote(name) +
                          ", which is reserved for agent identities");
    else
      query.add_names(name);
  }
  return query;
}

// While it is missing, the certificate for the former hosts serves.
void add_ingress_leaf(const agent_facts& agent, const m::ProxyConfig* previous,
                      watch_source& watches, missing_input& missing, m::ProxyConfig& config) {
  if (std::ranges::none_of(config.ingress().listeners(), [&](const auto& listener) {
        return m::certificates::has_builtin_tls(config.ingress(), listener);
      }))
    return;
  const auto input = watches.get<m::LeafCertificate>(ingress_leaf_query(agent, config));
  if (const auto* leaf = missing.unless_absent(input, "its certificate"))
    *config.mutable_ingress_leaf() = *leaf;
  else if (previous != nullptr && previous->has_ingress_leaf())
    *config.mutable_ingress_leaf() = previous->ingress_leaf();
  if (const auto* failure = input.failure())
    config.add_warnings("no certificate for the gateway's hosts: " + m::text_of(*failure));
}

}  // namespace

std::optional<m::failure> add_ingress_inputs(const agent_facts& agent,
                                             const m::ProxyConfig* previous, watch_source& watches,
                                             m::ProxyConfig& config) {
  missing_input missing;
  const auto* found =
      missing.require(watch_entry("ingress-gateway", config.service().service(), watches),
                      "the ingress-gateway config entry");
  if (found == nullptr || found->entries().empty())
    return missing.why();
  *config.mutable_ingress() = found->entries(0).ingress_gateway();
  add_ingress_leaf(agent, previous, watches, missing, config);
  for (auto& listener : *config.mutable_ingress()->mutable_listeners())
    expand_wildcard(previous, watches, missing, listener, config);
  upstream_list upstreams(agent, previous, watches, config);
  add_ingress_upstreams(upstreams, config);
  // The services share their listener's routes, so a running Envoy could not keep a part of them.
  const bool is_complete =
      !missing.why() && std::ranges::none_of(config.upstreams(), &m::ProxyUpstream::unknown);
  if (previous == nullptr && !(is_complete && upstreams.is_complete()))
    return m::failure{m::errc::unavailable, "waiting for the gateway's services and certificate"};
  return std::nullopt;
}

}  // namespace troupe::actors::proxy_config
