// Config entries, and what the servers compile from them.
#include <algorithm>
#include <set>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/config_entry/entry_filter.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"
#include "messages/go_compat/go_quote.hpp"
#include "messages/msgpack/fill_row.hpp"
#include "messages/proposal.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::actors::consul {

namespace {

// Null: the request has failed.
const FieldDescriptor* require_entry_kind(exchange& with, const std::string& kind) {
  with.require(versions::since_entry_kind(kind), "config entries of the kind " + kind);
  return with.is_ok() ? m::config_entries::find_kind(kind)->field : nullptr;
}

// A server ignores those that it does not know, so a waiting query outlasts an upgrade.
value all_entry_kinds() {
  std::vector<std::string_view> names;
  for (const auto& kind : m::config_entries::stored_kinds()) {
    if (versions::since_entry_kind(kind.name) != versions::never)
      names.push_back(kind.name);
  }
  return array(names);
}

void require_entry_framing(exchange& with, bool is_valid) {
  if (!is_valid)
    with.fail({m::errc::failed, "cannot read the Consul server's config entries"});
}

// Strict for every kind, since a caller may write back what it has read.
m::ConfigEntry decode_entry(exchange& with, const std::string& kind, value fields) {
  m::ConfigEntry entry;
  if (kind == "proxy-defaults") {  // it is encoded twice
    if (auto inner = m::msgpack::decoder(fields.bytes).next())
      fields = *std::move(inner);
  }
  const auto* known = m::config_entries::find_kind(kind);
  require_entry_framing(with, known != nullptr);
  if (known == nullptr)
    return entry;
  auto& definition = *m::ConfigEntry::GetReflection()->MutableMessage(&entry, known->field);
  // These have fields for namespaces, which every edition of Consul stores.
  const bool keeps_namespaces = entry.has_service_router() || entry.has_service_splitter() ||
                                entry.has_service_resolver() || entry.has_exported_services();
  const auto filled = m::msgpack::fill_row(fields, definition);
  if (!filled || !filled->unknown_fields.empty() || (filled->is_enterprise && !keeps_namespaces))
    decode_rules(with, fields, definition);                         // which says why
  with.decode(object({{"Status", fields["Status"]}}), definition);  // derived, but callers read it
  m::config_entries::with_definition(entry, [&](auto& each) { each.set_kind(kind); });
  return entry;
}

// The kind, the entry and the meta; or an empty kind and the meta.
std::optional<m::ConfigEntry> found_entry(exchange& with, const value& response) {
  const auto& parts = response.items;
  if (parts.size() == 3)
    return decode_entry(with, parts[0].bytes, parts[1]);
  require_entry_framing(with, parts.size() == 2 && parts[0].is_zero());
  return std::nullopt;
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
    set(arguments, "Kinds", all_entry_kinds());
    // A count, pairs of kind and entry, and the meta.
    const auto& parts = with.query("ConfigEntry.ListAll", arguments)->items;
    require_entry_framing(with, !parts.empty() && parts.size() == 2 * parts[0].bits + 2);
    for (std::size_t i = 1; i + 2 < parts.size(); i += 2) {
      auto fields = parts[i + 1];
      fields.take("Status");  // a secondary stores these entries, and derives its own
      *out.add_entries() = decode_entry(with, parts[i].bytes, std::move(fields));
    }
    return;
  }
  require_entry_kind(with, kind);
  if (request.name().empty()) {
    // A count, the kind, and the response.
    const auto parts = with.query("ConfigEntry.List", arguments).items();
    require_entry_framing(with, parts.size() == 3);
    if (!with.is_ok())
      return;
    for (const auto& fields : parts[2]["Entries"]->items)
      *out.add_entries() = decode_entry(with, kind, fields);
  } else if (auto entry = found_entry(with, *with.query("ConfigEntry.Get", arguments))) {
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
  const auto request =
      entry_request(with, kind, command.has_cas() ? "upsert-cas" : "upsert",
                    with.encode(m::ConfigEntry::GetReflection()->GetMessage(entry, field)));
  out.set_done(!with.write("ConfigEntry.Apply", request)->is_zero());
}

void delete_entry(exchange& with, const m::ConfigEntryDelete& command, m::CommandResult& out) {
  require_entry_kind(with, command.kind());
  const auto request = entry_request(with, command.kind(),
                                     command.has_cas() ? "delete-cas" : "delete", with.arguments());
  out.set_done(!with.write("ConfigEntry.Delete", request)["Deleted"]->is_zero());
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

// The token may not read every upstream. Such a one has no endpoints, and must not cost the proxy
// its other settings. TCP suits any service, which the default protocol may not.
std::string upstream_protocol(exchange& with, const std::string& name) {
  // Not by decode_entry(): only the protocol matters, whatever else the entry has.
  const auto parts =
      with.watch("ConfigEntry.Get", object({{"Kind", "service-defaults"}, {"Name", name}})).items();
  if (!with.recover(m::errc::forbidden)) {
    require_entry_framing(with, parts.size() == 3 || (parts.size() == 2 && parts[0]->is_zero()));
    return parts.size() == 3 ? parts[1]["Protocol"]->bytes : "";
  }
  with.limit_wait(with.agent().token_ttl);
  with.warn("the protocol of the upstream " + m::go_quote(name) +
            " is taken for tcp, because its proxy's token lacks service:read for it");
  return "tcp";
}

// The agent merges the entries itself. Consul's resolved form differs between versions.
void read_central_config(exchange& with, const m::ServiceConfigQuery& request,
                         m::ServiceConfigEntries& out) {
  with.watches_one_table();
  m::ConfigEntry global;
  m::ConfigEntry own;
  with.concurrently([&] {
    global = watch_entry(with, "proxy-defaults", "global");
    own = watch_entry(with, "service-defaults", request.service());
  });
  if (!with.is_ok())
    return;
  std::set<std::string> upstreams;
  for (const auto& name : request.upstreams())
    upstreams.insert(m::folded(name));
  for (const auto& each : own.service_defaults().upstream_config().overrides())
    upstreams.insert(m::folded(each.name()));
  for (const auto& name : {m::folded(request.service()), std::string("*"), std::string()})
    upstreams.erase(name);
  if (global.has_proxy_defaults())
    *out.add_entries() = std::move(global);
  if (own.has_service_defaults())
    *out.add_entries() = std::move(own);
  with.concurrently([&] {
    for (const auto& name : upstreams) {
      if (const auto protocol = upstream_protocol(with, name); !protocol.empty())
        *out.add_entries() = decode_entry(with, "service-defaults",
                                          object({{"Name", name}, {"Protocol", protocol}}));
    }
  });
}

}  // namespace

value wrap_entry(const std::string& kind, value entry, value request) {
  set(entry, "Kind", kind);
  if (kind == "proxy-defaults")
    entry = literal(to_bytes(entry));
  set(request, "Entry", std::move(entry));
  return literal(to_bytes(literal(kind)) + to_bytes(request));
}

m::ConfigEntry watch_entry(exchange& with, std::string_view kind, std::string_view name) {
  return found_entry(with, *with.watch("ConfigEntry.Get", object({{"Kind", kind}, {"Name", name}})))
      .value_or(m::ConfigEntry());
}

// Consul always checks the chains.
void add_config_entry_rows(request_table& table) {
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
