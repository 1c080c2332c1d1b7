#include "actors/mesh/ca/enrollment_queries.hpp"

#include <algorithm>
#include <utility>

#include "actors/mesh/ca/enrollment.hpp"
#include "actors/mesh/ca/enrollment_problems.hpp"
#include "actors/mesh/ca/refusal.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/ca/intermediate.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/acl.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/uuid.hpp"
#include "storage/acl/node_trust.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/ca/read_authority.hpp"
#include "storage/ca/tables.hpp"

namespace troupe::actors::reads {

namespace m = troupe::messages;
namespace certificates = m::certificates;
using m::filter::expression;
using storage::read_transaction;

namespace {

constexpr std::int64_t ttl_default = 3600 * certificates::ns_a_second;
constexpr std::int64_t ttl_max = 30 * 24 * ttl_default;
constexpr std::uint32_t uses_max = 10'000;

std::vector<std::string> keys_of(const m::CaRoots& roots) {
  std::vector<std::string> keys;
  for (const auto& root : roots.roots()) {
    if (auto key = certificates::public_key(root))
      keys.push_back(*std::move(key));
  }
  return keys;
}

m::result<void> limit_services(const m::JoinTokenRequest& request,
                               certificates::join_token& token) {
  if (request.services().empty() && !request.no_services())
    return {};
  if (request.server())
    return m::failure{m::errc::bad_request, "a join token for servers cannot limit services"};
  if (request.no_services() && !request.services().empty())
    return m::failure{m::errc::bad_request, "Services and NoServices are mutually exclusive"};
  std::size_t bytes = 0;
  for (const auto& name : request.services()) {
    if (name.empty() || name.find_first_of("*,") != std::string::npos)
      return m::failure{m::errc::bad_request,
                        "each service must be an exact name, without wildcards or commas"};
    bytes += name.size() + 1;
  }
  if (bytes > m::limits::join_token_services_bytes_max) {
    messages::limit_reached<"join_token_services_bytes_max">();
    return m::failure{m::errc::bad_request,
                      "the service names exceed " +
                          std::to_string(m::limits::join_token_services_bytes_max) + " bytes"};
  }
  token.services.emplace(request.services().begin(), request.services().end());
  return {};
}

bool is_datacenter_name(const std::string& name) {
  return name == m::folded(name) && std::all_of(name.begin(), name.end(), [](char c) {
           return m::is_alphanumeric(c) || c == '-' || c == '_';
         });
}

m::result<void> grant_federation(const read_transaction& txn, const m::JoinTokenRequest& request,
                                 certificates::join_token& token) {
  const auto invalid = [](const char* why) { return m::failure{m::errc::bad_request, why}; };
  const auto& terms = request.terms();
  const auto& accessor = request.replication_accessor_id();
  if (request.secondary().empty()) {
    if (request.renew() || !accessor.empty())
      return invalid("Renew and ReplicationAccessorID require Secondary");
    return {};
  }
  if (!terms.has_federation())
    return invalid("only a primary datacenter with WAN gossip issues federation tokens");
  if (!is_datacenter_name(request.secondary()))
    return invalid("a datacenter name may contain only lowercase letters, digits, - and _");
  if (request.secondary() == terms.datacenter())
    return invalid("the secondary datacenter's name must differ from the primary's");
  if (token.services)
    return invalid("a federation token cannot limit services");
  if (!request.renew() && request.uses() > 1)
    return invalid("only one server can create a datacenter: Uses must be 1 without Renew");
  if (!accessor.empty() && (!m::is_uuid(accessor) || !storage::find_acl_token(txn, accessor)))
    return invalid("ReplicationAccessorID does not match any ACL token");
  token.federation = certificates::federation_grant{terms.datacenter(), accessor, !request.renew()};
  token.datacenter = request.secondary();
  token.for_servers = true;
  token.servers = {terms.federation().servers().begin(), terms.federation().servers().end()};
  return {};
}

// A join token pins the root that signed it. Showing the previous root keeps a token from before
// the last rotation usable: that root cross-signed the active one.
std::string previous_root_pem(const m::CaRoots& roots) {
  const m::CaRoot* previous = nullptr;
  for (const auto& root : roots.roots()) {
    if (!root.active() && (previous == nullptr || root.modify_index() > previous->modify_index()))
      previous = &root;
  }
  return previous == nullptr ? std::string() : previous->root_cert();
}

m::result<void> issue_node_certificate(const m::CaRootSet& root, const m::CaRoots& roots,
                                       const m::EnrollRequest& request, const admission& admitted,
                                       m::Enrolled& out) {
  const auto leaf = sign_node_certificate(root, request, admitted.identity);
  if (!leaf)
    return leaf.error();
  out.set_certificate(leaf->cert_pem() + (request.server() ? previous_root_pem(roots) : ""));
  out.set_valid_after(leaf->valid_after());
  out.set_valid_before(leaf->valid_before());
  if (!admitted.knows_the_datacenter)
    return {};
  out.set_configuration(request.terms().configuration());
  out.set_excludes_nodes(request.terms().excludes_nodes());
  if (request.server() && request.terms().has_secondary())
    *out.mutable_secondary() = request.terms().secondary();
  return {};
}

m::result<void> issue_intermediate(const read_transaction& txn, const m::CaRootSet& root,
                                   const m::EnrollRequest& request,
                                   const certificates::federation_grant& grant, m::Enrolled& out) {
  m::SecondarySettings settings;
  if (!grant.replication_accessor_id.empty()) {
    const auto token = storage::find_acl_token(txn, grant.replication_accessor_id);
    if (!token)
      return m::failure{m::errc::forbidden, "the replication token has been deleted"};
    settings.set_replication_token(token->secret_id());
    settings.set_token_replication(true);
  }
  m::CaConfiguration stored;
  storage::read_ca_configuration(txn, stored);
  const auto ttl = certificates::with_defaults(std::move(stored)).config().intermediate_cert_ttl();
  auto intermediate = certificates::sign_authority(root, request.request(),
                                                   request.now_ns() / certificates::ns_a_second,
                                                   ttl / certificates::ns_a_second);
  if (!intermediate)
    return intermediate.error();
  *settings.mutable_retry_join_wan() = request.terms().federation().retry_join_wan();
  *out.mutable_intermediate() = *std::move(intermediate);
  *out.mutable_secondary() = std::move(settings);
  out.set_configuration(request.terms().federation().configuration());
  out.set_excludes_nodes(request.terms().excludes_nodes());
  return {};
}

}  // namespace

std::uint64_t query<m::EnrollRequest>::run(const read_transaction& txn,
                                           const m::EnrollRequest& request, const expression&,
                                           m::Enrolled& out) {
  m::CaRoots roots;
  const auto index = storage::read_ca_roots(txn, roots);
  const auto root = storage::signing_root(txn);
  if (!root) {
    refuse(no_root, out);
    return index;
  }
  auto admitted = admit(request, keys_of(roots), storage::revoke_time_of(txn, request.node()));
  if (!admitted) {
    refuse(admitted.error(), out);
    return index;
  }
  if (admitted->to_ask) {
    *out.mutable_to_ask() = *std::move(admitted->to_ask);
    return index;
  }
  // `troupe secure join` checks its token so.
  if (admitted->use && request.request().empty()) {
    const auto& id = admitted->use->token_id();
    const auto uses = txn.get<storage::join_token_table>(id);
    if (txn.contains<storage::revoked_join_token_table>(id))
      refuse({m::errc::forbidden, "the join token has been revoked"}, out);
    else if (uses && std::cmp_greater_equal(uses->by_size(), admitted->use->uses_max()))
      refuse(used_up_join_token(request), out);
    return index;
  }
  const auto issued = admitted->federation
                          ? issue_intermediate(txn, *root, request, *admitted->federation, out)
                          : issue_node_certificate(*root, roots, request, *admitted, out);
  if (!issued) {
    refuse(issued.error(), out);
    return index;
  }
  out.set_root_id(root->root().id());
  for (const auto& each : roots.roots())
    out.add_authorities(each.root_cert());
  if (admitted->use) {
    // With the name: a retry is free, a second identity for the same key is not.
    admitted->use->set_by(
        sha256_digest_of(certificates::key_of_request(request.request()) + request.node()));
    *out.mutable_use() = *std::move(admitted->use);
  }
  return index;
}

std::uint64_t query<m::JoinTokenRequest>::run(const read_transaction& txn,
                                              const m::JoinTokenRequest& request, const expression&,
                                              m::JoinToken& out) {
  const auto root = storage::signing_root(txn);
  m::CaRoots roots;
  const auto index = storage::read_ca_roots(txn, roots);
  if (!root) {
    refuse(no_root, out);
    return index;
  }
  const auto ttl = request.ttl() == 0 ? ttl_default : request.ttl();
  if (request.uses() > uses_max)
    messages::limit_reached<"join_token_uses_max">();
  if (ttl < 0 || ttl > ttl_max || request.uses() > uses_max) {
    refuse({m::errc::bad_request, "a join token is limited to 30 days and 10000 nodes"}, out);
    return index;
  }
  certificates::join_token said;
  if (auto limited = limit_services(request, said); !limited) {
    refuse(limited.error(), out);
    return index;
  }
  said.issued_unix_ms = request.now_ns() / 1'000'000;
  said.id = join_token_id(certificates::random_id(), request.uses(),
                          std::chrono::seconds(ttl / certificates::ns_a_second));
  said.datacenter = request.terms().datacenter();
  said.domain = request.terms().domain();
  said.for_servers = request.server();
  said.uses = request.uses() == 0 ? 1 : request.uses();
  said.ends_unix_s = (request.now_ns() + ttl) / certificates::ns_a_second;
  said.servers = {request.terms().servers().begin(), request.terms().servers().end()};
  if (auto granted = grant_federation(txn, request, said); !granted) {
    refuse(granted.error(), out);
    return index;
  }
  if (const auto now_s = request.now_ns() / certificates::ns_a_second;
      certificates::has_expired(root->root(), now_s)) {
    refuse({m::errc::failed, "the CA certificate has expired"}, out);
    return index;
  }
  auto token = certificates::sign_join_token(root->root(), said);
  if (!token) {
    refuse(token.error(), out);
    return index;
  }
  out.set_token(*std::move(token));
  out.set_expiration_time(said.ends_unix_s * certificates::ns_a_second);
  return index;
}

}  // namespace troupe::actors::reads
