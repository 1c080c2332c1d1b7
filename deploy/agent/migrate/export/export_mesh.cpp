// Config entries, intentions and the CA.
#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "actors/problems/kinds.hpp"
#include "actors/rpc/consul/requests/mesh.hpp"
#include "deploy/agent/migrate/export/exporter.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/text/hex.hpp"
#include "storage/ca/tables.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::agent::migrate {

namespace {

// Without a condition, an allow could match more requests, and a deny fewer.
void deny_what_consul_cannot_check(exporter& to, messages::ServiceIntentions& entry) {
  const auto jwt_since = versions::since("ServiceIntentions", "JWT");
  const bool needs_jwt = entry.jwt().ByteSizeLong() > 0 && jwt_since > to.version;
  if (needs_jwt)
    entry.clear_jwt();
  const auto is_wildcard = [](const auto& each) {
    return each.name() == "*" && each.peer().empty();
  };
  if (needs_jwt && std::ranges::none_of(entry.sources(), is_wildcard)) {
    auto& rest = *entry.add_sources();
    rest.set_name("*");
    rest.set_type("consul");
    rest.set_precedence(entry.name() == "*" ? 5 : 8);
  }
  if (needs_jwt && entry.name() == "*")
    to.report_widening("Consul cannot require a JWT for all destinations.", "service-intentions/*",
                       jwt_since);
  for (auto& source : *entry.mutable_sources()) {
    auto needed = needs_jwt ? jwt_since : to.version;
    const auto note = [&](const rpc::FieldDescriptor& field) {
      needed = std::max(needed, versions::since(field));
      return rpc::extra_field::drop;
    };
    if (rpc::consul_requests().encode(source, note, to.version) && needed == to.version)
      continue;
    to.report_loss("Consul cannot check the conditions of these intentions, so they become a deny.",
                   source.name() + " => " + entry.name(), needed);
    source.clear_permissions();
    source.set_action("deny");
  }
}

// Without its peer, an override would apply to the local service of that name.
void drop_peer_overrides(exporter& to, messages::UpstreamConfiguration& upstreams,
                         const std::string& subject) {
  const auto needed = versions::since("UpstreamSettings", "Peer");
  if (needed <= to.version)
    return;
  auto& all = *upstreams.mutable_overrides();
  const auto end =
      std::remove_if(all.begin(), all.end(), [](const auto& each) { return !each.peer().empty(); });
  if (end != all.end())
    to.report_loss("Overrides for upstreams in a peer are left out.", subject, needed);
  all.erase(end, all.end());
}

void export_entry(exporter& to, messages::ConfigEntry entry) {
  namespace entries = messages::config_entries;
  const auto kind = entries::kind_of(entry);
  const auto subject = kind + "/" + entries::name_of(entry);
  if (const auto needed = versions::since_entry_kind(kind); needed > to.version)
    return to.report_loss("Config entries of the kind " + kind + " are left out.", subject, needed);
  if (entry.has_service_intentions())
    deny_what_consul_cannot_check(to, *entry.mutable_service_intentions());
  if (entry.service_defaults().has_upstream_config())
    drop_peer_overrides(to, *entry.mutable_service_defaults()->mutable_upstream_config(), subject);
  entries::with_definition(entry, [&](auto& each) {
    if constexpr (requires { each.mutable_envoy_extensions(); })
      drop_later_extensions(to, *each.mutable_envoy_extensions(), subject);
  });
  if (const auto needed = versions::since("MeshIncomingHttp", "RequestNormalization");
      needed > to.version &&
      entry.mesh().http().incoming().request_normalization().ByteSizeLong() > 0)
    to.report_widening("Consul lacks RequestNormalization, on which L7 intentions may rely.",
                       subject, needed);
  const auto& definition =
      messages::ConfigEntry::GetReflection()->GetMessage(entry, entries::find_kind(kind)->field);
  auto fields = to.encode(definition, subject);
  if (entry.has_proxy_defaults() && to.has("ProxyDefaults", "Protocol"))
    rpc::set(fields, "Protocol", fields["Config"]["protocol"]);
  to.add(record_type::config_entry, rpc::wrap_entry(kind, std::move(fields), rpc::object()));
}

// Consul finds the key by a digest of the configuration, and else makes a new root.
void add_signing_key(exporter& to, const messages::CaRoot& root,
                     const messages::CaSettings& settings) {
  const bool is_primary = root.signing_cert().empty();
  const auto digest = storage::sha256(fmt::format(",,{},{},{}", settings.private_key_type(),
                                                  settings.private_key_bits(), is_primary));
  to.add(record_type::ca_key,
         rpc::object({{"ID", messages::to_hex(std::string(digest.begin(), digest.end()), ":")},
                      {"PrivateKey", root.private_key()},
                      {"RootCert", root.root_cert()},
                      {"IntermediateCert", root.signing_cert()},
                      {"CreateIndex", to.index},
                      {"ModifyIndex", to.index}}));
}

void add_ca_configuration(exporter& to, const messages::CaRootSet& active,
                          messages::CaSettings settings) {
  // Consul's default size is for EC keys only.
  if (settings.private_key_type() == "rsa" && settings.private_key_bits() == 0)
    settings.set_private_key_bits(2048);
  auto config = to.encode(settings, "CA");
  const auto written = gateway::cli::parse_object(to.ca.written_config(), "{}");
  for (const auto* name : {"LeafCertTTL", "IntermediateCertTTL", "RootCertTTL"}) {
    // As the operator spelled it, for tools that compare the text.
    const std::chrono::nanoseconds ttl(config[name].bits);
    const auto text = written ? gateway::cli::text_at(*written, name) : "";
    const auto parsed = messages::parse_go_duration(text);
    rpc::set(config, name, parsed && *parsed == ttl ? text : messages::to_go_duration(ttl));
  }
  to.add(record_type::ca_configuration,
         rpc::object({{"ClusterID", active.cluster_id()},
                      {"Provider", "consul"},
                      {"Config", std::move(config)},
                      {"ForceWithoutCrossSigning", to.ca.force_without_cross_signing()},
                      {"CreateIndex", to.index},
                      {"ModifyIndex", to.index}}));
  if (settings.private_key_type().empty())
    settings.set_private_key_type("ec");
  if (settings.private_key_bits() == 0)
    settings.set_private_key_bits(256);
  add_signing_key(to, active.root(), settings);
}

}  // namespace

void drop_later_extensions(exporter& to, messages::extensions::extension_list& all,
                           const std::string& subject) {
  const auto is_later = [&](const messages::EnvoyExtension& written) {
    const auto one = messages::extensions::read_extension(written);
    const auto needed = one.is_guard && one.is_supported()
                            ? versions::since("EnvoyExtension", one.name + "=" + one.proxy_type)
                            : versions::since("EnvoyExtension", "Name=" + one.name);
    if (needed <= to.version)
      return false;
    if (one.is_guard)
      to.report_widening("Consul would not apply these Envoy extensions, which may deny requests.",
                         subject, needed);
    else
      to.report_loss("The Envoy extension " + one.name + " is left out.", subject, needed);
    return true;
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_later), all.end());
}

void export_mesh_row(exporter& to, const saved_state& state) {
  if (auto entry = state.row<storage::config_entry_table>())
    export_entry(to, *std::move(entry));
  if (auto root = state.row<storage::ca_root_table>())
    to.roots.push_back(*std::move(root));
  if (auto configuration = state.row<storage::ca_configuration_table>();
      configuration && configuration->pending_key().empty())
    to.ca = *std::move(configuration);
}

void finish_ca(exporter& to) {
  const auto settings = messages::certificates::with_defaults(to.ca).config();
  for (auto& each : to.roots) {
    auto& root = *each.mutable_root();
    // Consul lists the intermediate that signs last.
    auto& chain = *root.mutable_intermediate_certs();
    if (root.active() && !root.signing_cert().empty() && !chain.empty())
      std::rotate(chain.begin(), chain.begin() + 1, chain.end());
    auto record =
        *rpc::consul_requests().encode(root, [](const auto&) { return rpc::extra_field::keep; });
    if (root.active())
      add_ca_configuration(to, each, settings);
    else  // Consul keeps it for twice the life of a leaf
      rpc::set(record, "RotatedOutAt",
               rpc::go_time_bytes(root.kept_until() - 2 * settings.leaf_cert_ttl()));
    to.add(record_type::ca_root, record);
  }
}

}  // namespace troupe::agent::migrate
