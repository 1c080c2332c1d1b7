#include "actors/mesh/ca/authority_queries.hpp"

#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/ca/refusal.hpp"
#include "actors/runtime/side_threads.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/ca/ingress_names.hpp"
#include "messages/ca/intermediate.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/outside_signing.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::actors::reads {

namespace m = troupe::messages;
using m::filter::expression;
using storage::read_transaction;

namespace {

constexpr std::int64_t ns_a_second = 1'000'000'000;
// More than an I/O thread grants a query. An RSA key takes seconds, and a server that misses its
// pings for one second loses its RPC connections, and with them its leadership.
constexpr std::size_t key_generation_rows = 1'000'000;

std::string uri_of(const m::CaSign& request, const std::string& cluster_id) {
  return format_service_spiffe_id(cluster_id + ".consul", request.datacenter(), request.service());
}

// Entries are found without case, while ACL rules tell spellings apart.
m::result<std::vector<std::string>> granted_dns_names(const read_transaction& txn,
                                                      const m::CaSign& request) {
  auto names = m::certificates::ingress_names_of(request.request());
  if (names.empty())
    return names;
  using table = storage::config_entry_table;
  auto entry =
      txn.get<table>(table::key("ingress-gateway", request.service())).value_or(m::ConfigEntry());
  if (entry.ingress_gateway().name() != request.service())
    entry.Clear();
  if (auto valid = m::certificates::check_ingress_names(entry.ingress_gateway(), names); !valid)
    return valid.error();
  return names;
}

}  // namespace

std::uint64_t query<m::CaRootsQuery>::run(const read_transaction& txn, const m::CaRootsQuery&,
                                          const expression&, m::CaRoots& out) {
  return storage::read_ca_roots(txn, out);
}

std::uint64_t query<m::CaConfigurationQuery>::run(const read_transaction& txn,
                                                  const m::CaConfigurationQuery&, const expression&,
                                                  m::CaConfigurations& out) {
  m::CaConfiguration stored;
  const auto index = storage::read_ca_configuration(txn, stored);
  const auto root = storage::signing_root(txn);
  if (stored.modify_index() == 0 && root) {
    stored.set_create_index(root->root().create_index());
    stored.set_modify_index(root->root().modify_index());
  }
  *out.mutable_configuration() = m::certificates::with_defaults(std::move(stored));
  return index;
}

std::uint64_t query<m::CaConfigure>::run(const read_transaction& txn, const m::CaConfigure& request,
                                         const expression&, m::CaConfigured& out) {
  m::CaConfiguration current;
  const auto index = storage::read_ca_configuration(txn, current);
  m::CaRoots roots;
  storage::read_ca_roots(txn, roots);
  if (request.prune_roots()) {
    if (auto update =
            m::certificates::plan_pruning(roots, current, request.signs_nodes(), request.now_ns()))
      *out.mutable_update() = *std::move(update);
    return index;
  }
  if (request.only_first() && current.modify_index() != 0)
    return index;
  const auto root = storage::signing_root(txn);
  if (txn.rows_left() == 0 || (!request.has_brought() && !txn.spend(key_generation_rows))) {
    side_threads::keep_priority_once();
    return index;  // it runs again on a worker thread
  }
  if (!root) {
    refuse(no_root, out);
    return index;
  }
  const auto pending_key = storage::pending_ca_key(txn);
  if (request.has_csr()) {
    if (auto planned =
            m::certificates::plan_signing_request(*root, current, pending_key, request.csr()))
      out.MergeFrom(*planned);
    else
      refuse(planned.error(), out);
    return index;
  }
  auto update =
      request.has_brought()
          ? m::certificates::plan_brought_root(*root, current, request.brought(), request.now_ns())
          : m::certificates::plan_configuration(*root, current, pending_key, request);
  if (!update) {
    refuse(update.error(), out);
    return index;
  }
  m::certificates::keep_cross_signed(root->root(), roots, request.now_ns(), *update);
  *out.mutable_update() = *std::move(update);
  return index;
}

std::uint64_t query<m::CaSign>::run(const read_transaction& txn, const m::CaSign& request,
                                    const expression&, m::CaSigned& out) {
  m::CaConfiguration current;
  const auto index = storage::read_ca_configuration(txn, current);
  const auto root = storage::signing_root(txn);
  if (!root) {
    refuse(no_root, out);
    return index;
  }
  auto names = granted_dns_names(txn, request);
  if (!names) {
    refuse(names.error(), out);
    return index;
  }
  const auto ttl = m::certificates::with_defaults(std::move(current)).config().leaf_cert_ttl();
  auto leaf = m::certificates::sign_leaf(root->root(), request.request(),
                                         {.uri = uri_of(request, root->cluster_id()),
                                          .names = *std::move(names),
                                          .now_unix_s = request.now_ns() / ns_a_second,
                                          .valid_s = ttl / ns_a_second});
  if (!leaf) {
    refuse(leaf.error(), out);
    return index;
  }
  leaf->set_service(request.service());
  *out.mutable_leaf() = *std::move(leaf);
  out.set_root_id(root->root().id());
  return index;
}

std::uint64_t query<m::CaSignAuthority>::run(const read_transaction& txn,
                                             const m::CaSignAuthority& request, const expression&,
                                             m::CaSignedAuthority& out) {
  m::CaConfiguration current;
  const auto index = storage::read_ca_configuration(txn, current);
  const auto root = storage::signing_root(txn);
  if (!root) {
    refuse(no_root, out);
    return index;
  }
  const auto ttl =
      m::certificates::with_defaults(std::move(current)).config().intermediate_cert_ttl();
  auto given = m::certificates::sign_authority(*root, request.request(),
                                               request.now_ns() / ns_a_second, ttl / ns_a_second);
  if (given)
    *out.mutable_root() = *std::move(given);
  else
    refuse(given.error(), out);
  return index;
}

}  // namespace troupe::actors::reads
