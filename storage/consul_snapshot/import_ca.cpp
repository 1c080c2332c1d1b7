// The mesh CA: its roots, the key that signs, and its configuration.
#include <algorithm>
#include <utility>

#include "messages/ca/authority.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/ca/parts.hpp"
#include "messages/ca/written_config.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/msgpack/fill_row.hpp"
#include "messages/text/utf8.hpp"
#include "storage/ca/tables.hpp"
#include "storage/consul_snapshot/importer.hpp"

namespace troupe::storage::consul {

using messages::CaRoot;
using messages::result;
namespace certificates = messages::certificates;

namespace {

std::string_view without_newline(std::string_view pem) {
  return pem.substr(0, pem.find_last_not_of("\r\n") + 1);
}

// A secondary datacenter signs with the newest intermediate, which Consul lists last and we first.
bool attach_key(const ca_records& ca, CaRoot& root) {
  auto& chain = *root.mutable_intermediate_certs();
  for (auto link = chain.rbegin(); link != chain.rend(); ++link) {
    const auto state = std::ranges::find_if(ca.keys, [&](const auto& each) {
      return without_newline(each.intermediate) == without_newline(*link) &&
             certificates::open_authority(*link, each.private_key);
    });
    if (state == ca.keys.end())
      continue;
    root.set_private_key(messages::to_valid_utf8(state->private_key));
    root.set_signing_cert(*link);
    std::rotate(chain.begin(), std::prev(link.base()), link.base());
    return true;
  }
  const auto state = std::ranges::find_if(ca.keys, [&](const auto& each) {
    return certificates::open_authority(root.root_cert(), each.private_key).has_value();
  });
  if (state != ca.keys.end())
    root.set_private_key(messages::to_valid_utf8(state->private_key));
  return state != ca.keys.end();
}

void store_root(importer& to, CaRoot root) {
  messages::CaRootSet row;
  row.set_cluster_id(to.ca.cluster_id.empty() ? root.external_trust_domain() : to.ca.cluster_id);
  const auto key = root.active() ? "active" : ca_root_table::key_of_former(root.id());
  *row.mutable_root() = std::move(root);
  to.txn().put<ca_root_table>(key, row);
  to.batch->bump(index_names::ca_roots);
}

// The trust domain stays, so existing leaf certificates are accepted until they expire.
result<void> replace_root(importer& to, const CaRoot& before) {
  to.blockers.add(
      "the CA's private key is not in the snapshot (provider " +
          messages::go_quote(to.ca.provider) +
          "): a new root of the built-in CA signs instead, without cross-signing",
      to.ca.provider == "consul" ? loss_kind::builtin_ca_key : loss_kind::external_ca_key);
  auto made = certificates::first_root(
      {}, to.ca.cluster_id.empty() ? before.external_trust_domain() : to.ca.cluster_id,
      to.unix_now_ns / certificates::ns_a_second);
  if (!made)
    return made.error();
  auto& root = *made->mutable_root();
  root.set_active(true);
  root.set_create_index(to.batch->log_index());
  root.set_modify_index(to.batch->log_index());
  store_root(to, std::move(root));
  return {};
}

}  // namespace

result<void> import_ca_root(importer& to, value record) {
  const auto rotated_out = unix_ns_of(record.take("RotatedOutAt"));
  record.take("SigningCert");
  auto key = record.take("SigningKey");
  CaRoot row;
  if (const auto kept = rotated_out ? to.fill(record, row, "CA root") : rotated_out.error(); !kept)
    return kept.error();
  if (row.id().empty() || row.root_cert().empty())
    return missing("ID or RootCert");
  if (!key.is_zero())
    to.ca.keys.push_back({std::move(key.bytes), {}});
  to.ca.roots.push_back({std::move(row), *rotated_out});
  return {};
}

result<void> import_ca_provider_state(importer& to, value record) {
  to.ca.keys.push_back({record.take("PrivateKey").bytes, record.take("IntermediateCert").bytes});
  return {};
}

result<void> import_ca_configuration(importer& to, value record) {
  to.ca.cluster_id = messages::to_valid_utf8(record["ClusterID"].bytes);
  to.ca.provider = record["Provider"].bytes;
  // Another provider's configuration has its credentials.
  if (to.ca.provider != "consul")
    return {};
  auto settings = record.take("Config");
  auto& row = to.ca.configuration.emplace();
  if (google::protobuf::Struct written; fill_row(settings, written))
    row.set_written_config(certificates::written_config(written));
  settings.take("RotationPeriod");  // without effect in Consul too
  if (const auto kept = to.fill(settings, *row.mutable_config(), "CA configuration"); !kept)
    return kept.error();
  row.mutable_config()->clear_private_key();
  row.mutable_config()->clear_root_cert();
  row.set_provider(to.ca.provider);
  row.set_force_without_cross_signing(!record["ForceWithoutCrossSigning"].is_zero());
  row.set_create_index(record["CreateIndex"].bits);
  row.set_modify_index(record["ModifyIndex"].bits);
  to.txn().put<ca_configuration_table>("current", row);
  return {};
}

result<void> finish_ca(importer& to) {
  constexpr std::int64_t ten_years_ns = certificates::ns_a_second * 86'400 * 3650;
  const auto leaf_ttl = std::clamp<std::int64_t>(
      certificates::with_defaults(to.ca.configuration.value_or(messages::CaConfiguration()))
          .config()
          .leaf_cert_ttl(),
      0, ten_years_ns);
  for (auto& [root, rotated_out_ns] : to.ca.roots) {
    if (root.active() && !attach_key(to.ca, root)) {
      if (auto replaced = replace_root(to, root); !replaced)
        return replaced;
      root.set_active(false);
    }
    // Consul keeps a retired root for twice the life of a leaf.
    if (!root.active())
      root.set_kept_until(
          (rotated_out_ns == 0 ? to.unix_now_ns : std::min(rotated_out_ns, to.unix_now_ns)) +
          (2 * leaf_ttl));
    store_root(to, std::move(root));
  }
  return {};
}

}  // namespace troupe::storage::consul
