// Config entries, and what the servers compile from them.
#include <algorithm>
#include <array>
#include <map>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/config_entry/entry_filter.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"
#include "messages/msgpack/fill_row.hpp"
#include "messages/proposal.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::actors::consul {

namespace {

constexpr std::array<std::string_view, 10> consul_entry_kinds{
    "exported-services",  "ingress-gateway",  "mesh",
    "proxy-defaults",     "service-defaults", "service-intentions",
    "service-resolver",   "service-router",   "service-splitter",
    "terminating-gateway"};

// Null: the request has failed.
const FieldDescriptor* require_entry_kind(exchange& with, const std::string& kind) {
  if (is_consul_entry_kind(kind))
    return m::config_entries::find_kind(kind)->field;
  with.fail(unsupported("config entries of the kind " + kind));
  return nullptr;
}

// Strict for every kind, since a caller may write back what it has read.
m::ConfigEntry decode_entry(exchange& with, const std::string& kind, value fields) {
  m::ConfigEntry entry;
  if (kind == "proxy-defaults") {  // it is encoded twice
    if (auto inner = m::msgpack::decoder(fields.bytes).next())
      fields = *std::move(inner);
    fields.take("Protocol");  // later versions copy it from Config
  }
  const auto* field = require_entry_kind(with, kind);
  if (field == nullptr)
    return entry;
  auto& definition = *m::ConfigEntry::GetReflection()->MutableMessage(&entry, field);
  // These have fields for namespaces, which every edition of Consul stores.
  const bool keeps_namespaces = entry.has_service_router() || entry.has_service_splitter() ||
                                entry.has_service_resolver() || entry.has_exported_services();
  const auto filled = m::msgpack::fill_row(fields, definition);
  if (!filled || !filled->unknown_fields.empty() || (filled->is_enterprise && !keeps_namespaces))
    decode_rules(with, fields, definition);  // which says why
  m::config_entries::with_definition(entry, [&](auto& each) { each.set_kind(kind); });
  return entry;
}

void require_entry_framing(exchange& with, bool is_valid) {
  if (!is_valid)
    with.fail({m::errc::failed, "cannot read the Consul server's config entries"});
}

void read_entries(exchange& with, const m::ConfigEntriesQuery& request, m::ConfigEntries& out) {
  const auto& kind = request.kind();
  const auto filter = m::config_entries::entry_filter::compile(kind, with.options().filter());
  if (!filter)
    return with.fail(filter.error());
  auto arguments = with.arguments();
  if (request.from_primary() && with.datacenter() == with.agent().datacenter)
    set(arguments, "Datacenter", with.agent().primary_datacenter);
  // One page has all entries. Consul does not tell an anonymous caller that it has hidden some.
  if (request.has_page() && (with.token().empty() || with.token() == m::acl::anonymous_secret)) {
    with.read("ACL.PolicyBatchRead", object());
    out.set_incomplete(!with.recover(m::errc::unauthorized));
  }
  if (kind.empty()) {
    set(arguments, "Kinds", array(consul_entry_kinds));
    // A count, pairs of kind and entry, and the meta.
    const auto& parts = with.query("ConfigEntry.ListAll", arguments).items;
    require_entry_framing(with, !parts.empty() && parts.size() == 2 * parts[0].bits + 2);
    for (std::size_t i = 1; i + 2 < parts.size(); i += 2)
      *out.add_entries() = decode_entry(with, parts[i].bytes, parts[i + 1]);
    return;
  }
  require_entry_kind(with, kind);
  if (request.name().empty()) {
    // A count, the kind, and the response.
    const auto& parts = with.query("ConfigEntry.List", arguments).items;
    require_entry_framing(with, parts.size() == 3);
    if (!with.is_ok())
      return;
    for (const auto& fields : parts[2]["Entries"].items)
      *out.add_entries() = decode_entry(with, kind, fields);
  } else if (auto entry = found_entry(with, with.query("ConfigEntry.Get", arguments))) {
    *out.add_entries() = *std::move(entry);
  }
  reads::keep_if(*out.mutable_entries(), [&](const auto& each) { return filter->matches(each); });
}

value entry_request(const exchange& with, const std::string& kind, std::string_view operation,
                    value entry) {
  return wrap_entry(
      kind, std::move(entry),
      object({{"Op", operation}, {"Datacenter", with.datacenter()}, {"Token", with.token()}}));
}

void set_entry(exchange& with, const m::ConfigEntrySet& command, m::CommandResult& out) {
  auto entry = command.entry();
  const auto kind = m::config_entries::kind_of(entry);
  const auto* field = require_entry_kind(with, kind);
  if (field == nullptr)
    return;
  m::config_entries::set_indexes(entry, {.modified = command.cas()});
  m::config_entries::with_definition(entry, [](auto& each) { each.clear_kind(); });
  const auto request =
      entry_request(with, kind, command.has_cas() ? "upsert-cas" : "upsert",
                    with.encode(m::ConfigEntry::GetReflection()->GetMessage(entry, field)));
  out.set_done(!with.write("ConfigEntry.Apply", request).is_zero());
}

void delete_entry(exchange& with, const m::ConfigEntryDelete& command, m::CommandResult& out) {
  require_entry_kind(with, command.kind());
  const auto request = entry_request(with, command.kind(),
                                     command.has_cas() ? "delete-cas" : "delete", with.arguments());
  out.set_done(!with.write("ConfigEntry.Delete", request)["Deleted"].is_zero());
}

void read_chain(exchange& with, const m::DiscoveryChainQuery& request, m::DiscoveryChains& out) {
  auto arguments = with.arguments();
  const auto& overrides = request.overrides();
  set(arguments, "OverrideMeshGateway",
      object({{"Mode", overrides.override_mesh_gateway().mode()}}));
  set(arguments, "OverrideProtocol", overrides.override_protocol());
  set(arguments, "OverrideConnectTimeout", overrides.override_connect_timeout());
  with.query_into("DiscoveryChain.Get", std::move(arguments), out, "chain=Chain");
}

// The resolved form wakes for every entry that matters, and has the protocols of upstreams that the
// token may not read. The agent merges the entries itself.
void read_central_config(exchange& with, const m::ServiceConfigQuery& request,
                         m::ServiceConfigEntries& out) {
  std::vector<value> upstreams;
  for (const auto& name : request.upstreams())
    upstreams.push_back(object({{"ID", name}}));
  const auto& resolved = with.query("ConfigEntry.ResolveServiceConfig",
                                    object({{"Name", request.service()},
                                            {"UpstreamIDs", array(upstreams)},
                                            {"Mode", "transparent"}}));  // adds those of Overrides
  require_entry_framing(with, resolved.items.size() == 1);
  const auto add = [&](std::string_view kind, std::string_view name) {
    const auto& response = with.read("ConfigEntry.Get", object({{"Kind", kind}, {"Name", name}}));
    if (auto entry = found_entry(with, response))
      *out.add_entries() = *std::move(entry);
  };
  with.concurrently([&] {
    add("proxy-defaults", "global");
    add("service-defaults", request.service());
  });
  if (!with.is_ok())
    return;
  std::map<std::string, std::string> protocols;  // Consul's order varies
  for (const auto& each : resolved.items[0]["UpstreamIDConfigs"].items)
    protocols[each["Upstream"]["ID"].bytes] = each["Config"]["protocol"].bytes;
  for (const auto& [name, protocol] : protocols) {
    if (!protocol.empty() && name != "*" && m::folded(name) != m::folded(request.service()))
      *out.add_entries() =
          decode_entry(with, "service-defaults", object({{"Name", name}, {"Protocol", protocol}}));
  }
}

void add_defaults_structs(request_table& table) {
  table.has_fields<m::ProxyDefaults>("Name Config Mode TransparentProxy MeshGateway Expose Meta");
  table.has_fields<m::ServiceDefaults>(
      "Name Protocol Mode TransparentProxy MeshGateway Expose ExternalSNI UpstreamConfig "
      "Destination MaxInboundConnections LocalConnectTimeoutMs LocalRequestTimeoutMs "
      "BalanceInboundConnections Meta");
  table.has_fields<m::UpstreamConfiguration>("Overrides Defaults");
  table.has_fields<m::UpstreamSettings>(
      "Name EnvoyListenerJSON EnvoyClusterJSON Protocol ConnectTimeoutMs Limits PassiveHealthCheck "
      "MeshGateway BalanceOutboundConnections");
  table.has_fields<m::UpstreamLimits>("MaxConnections MaxPendingRequests MaxConcurrentRequests");
  table.has_fields<m::PassiveHealthCheck>(
      "Interval MaxFailures EnforcingConsecutive5xx MaxEjectionPercent BaseEjectionTime");
  table.has_fields<m::ExternalDestination>("Addresses Port");
  table.has_fields<m::MeshEntry>("TransparentProxy TLS HTTP Peering Meta");
  table.has_fields<m::MeshTransparentProxy>("MeshDestinationsOnly");
  table.has_fields<m::MeshTls>("Incoming Outgoing");
  table.has_fields<m::MeshDirectionalTls>("TLSMinVersion TLSMaxVersion CipherSuites");
  table.has_fields<m::MeshHttp>("SanitizeXForwardedClientCert");
  table.has_fields<m::MeshPeering>("PeerThroughMeshGateways");
}

void add_chain_structs(request_table& table) {
  table.has_fields<m::ServiceRouter>("Name Routes Meta");
  table.has_fields<m::ServiceRoute>("Match Destination");
  table.has_fields<m::RouteMatch>("HTTP");
  table.has_fields<m::RouteHttpMatch>("PathExact PathPrefix PathRegex Header QueryParam Methods");
  table.has_fields<m::RouteHeaderMatch>("Name Present Exact Prefix Suffix Regex Invert");
  table.has_fields<m::RouteQueryMatch>("Name Present Exact Regex");
  table.has_fields<m::RouteDestination>(
      "Service ServiceSubset Namespace Partition PrefixRewrite RequestTimeout IdleTimeout "
      "NumRetries RetryOnConnectFailure RetryOn RetryOnStatusCodes RequestHeaders ResponseHeaders");
  table.has_fields<m::HeaderModifiers>("Add Set Remove");
  table.has_fields<m::ServiceSplitter>("Name Splits Meta");
  table.has_fields<m::ServiceSplit>(
      "Weight Service ServiceSubset Namespace Partition RequestHeaders ResponseHeaders");
  table.has_fields<m::ServiceResolver>(
      "Name DefaultSubset Subsets Redirect Failover ConnectTimeout RequestTimeout LoadBalancer "
      "Meta");
  table.has_fields<m::ServiceSubset>("Filter OnlyPassing");
  table.has_fields<m::ServiceRedirect>("Service ServiceSubset Namespace Partition Datacenter Peer");
  table.has_fields<m::ServiceFailover>("Service ServiceSubset Namespace Datacenters Targets");
  table.has_fields<m::FailoverTarget>("Service ServiceSubset Partition Namespace Datacenter Peer");
  table.has_fields<m::LoadBalancer>("Policy RingHashConfig LeastRequestConfig HashPolicies");
  table.has_fields<m::RingHashConfig>("MinimumRingSize MaximumRingSize");
  table.has_fields<m::LeastRequestConfig>("ChoiceCount");
  table.has_fields<m::HashPolicy>("Field FieldValue CookieConfig SourceIP Terminal");
  table.has_fields<m::CookieConfig>("Session TTL Path");
}

void add_gateway_structs(request_table& table) {
  table.has_fields<m::IngressGateway>("Name TLS Listeners Defaults Meta");
  table.has_fields<m::IngressDefaults>("MaxConnections MaxPendingRequests MaxConcurrentRequests");
  table.has_fields<m::IngressListener>("Port Protocol TLS Services");
  table.has_fields<m::IngressService>(
      "Name Hosts TLS RequestHeaders ResponseHeaders MaxConnections MaxPendingRequests "
      "MaxConcurrentRequests Meta");
  table.has_fields<m::GatewayTls>("Enabled SDS TLSMinVersion TLSMaxVersion CipherSuites");
  table.has_fields<m::GatewayServiceTls>("SDS");
  table.has_fields<m::GatewaySds>("ClusterName CertResource");
  table.has_fields<m::TerminatingGateway>("Name Services Meta");
  table.has_fields<m::LinkedService>("Name CAFile CertFile KeyFile SNI");
  table.has_fields<m::ExportedServices>("Name Services Meta");
  table.has_fields<m::ExportedService>("Name Namespace Consumers");
  table.has_fields<m::ServiceConsumer>("Partition Peer");
}

}  // namespace

bool is_consul_entry_kind(std::string_view kind) {
  return std::ranges::count(consul_entry_kinds, kind) > 0;
}

value wrap_entry(const std::string& kind, value entry, value request) {
  set(entry, "Kind", kind);
  if (kind == "proxy-defaults")
    entry = literal(to_bytes(entry));
  set(request, "Entry", std::move(entry));
  return literal(to_bytes(literal(kind)) + to_bytes(request));
}

// The kind, the entry and the meta; or an empty kind and the meta.
std::optional<m::ConfigEntry> found_entry(exchange& with, const value& response) {
  const auto& parts = response.items;
  if (parts.size() == 3)
    return decode_entry(with, parts[0].bytes, parts[1]);
  require_entry_framing(with, parts.size() == 2 && parts[0].is_zero());
  return std::nullopt;
}

// Consul always checks the chains. An entry's Kind is added by wrap_entry().
void add_config_entry_rows(request_table& table) {
  add_defaults_structs(table);
  add_chain_structs(table);
  add_gateway_structs(table);
  table.coded("kind=Kind name=Name from_primary page", read_entries);
  table.coded("entry cas check_chains", set_entry);
  table.coded("kind name=Name cas=ModifyIndex check_chains", delete_entry);
  table.coded("service=Name datacenter=EvaluateInDatacenter overrides", read_chain);
  table.coded("service upstreams", read_central_config);
  table.refuse("API gateways", "ApiGatewayQuery");
  table.refuse("the list of exported services", "ExportedServicesQuery");
  table.refuse("the review of a config entry", "EntryReviewQuery");
}

}  // namespace troupe::actors::consul
