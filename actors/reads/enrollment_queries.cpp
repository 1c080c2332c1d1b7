#include "actors/reads/enrollment_queries.hpp"

#include "actors/reads/enrollment.hpp"
#include "actors/reads/refusal.hpp"
#include "actors/runtime/digest.hpp"
#include "actors/runtime/http_text.hpp"
#include "actors/runtime/node_certificate.hpp"
#include "messages/certificates/join_token.hpp"
#include "messages/certificates/leaf.hpp"
#include "messages/certificates/parts.hpp"
#include "messages/limits.hpp"
#include "storage/node_trust.hpp"
#include "storage/read_authority.hpp"

namespace troupe::actors::reads {

namespace m = troupe::messages;
namespace certificates = m::certificates;
using m::filter::expression;
using storage::read_transaction;

namespace {

constexpr std::int64_t ttl_default = 3600 * certificates::ns_a_second;
constexpr std::int64_t ttl_max = 30 * 24 * ttl_default;
constexpr std::uint32_t uses_max = 10'000;
// A node that was off for longer needs another token.
constexpr std::int64_t node_ttl_s = std::int64_t{90} * 24 * 3600;

std::vector<std::string> keys_of(const m::CaRoots& roots) {
  std::vector<std::string> keys;
  for (const auto& root : roots.roots()) {
    if (auto key = certificates::public_key(root))
      keys.push_back(*std::move(key));
  }
  return keys;
}

std::string uri_of(const m::EnrollRequest& request, const std::string& cluster_id) {
  const auto begin = "spiffe://" + cluster_id + ".consul/agent/";
  const auto datacenter = "/dc/" + percent_encoded(request.terms().datacenter());
  return request.server()
             ? begin + "server" + datacenter
             : begin + "client" + datacenter + "/id/" + percent_encoded(request.node());
}

m::result<m::LeafCertificate> sign(const m::CaRootSet& root, const m::EnrollRequest& request,
                                   const m::NodeCertificate& identity) {
  auto names = names_of(request);
  if (!names)
    return names.error();
  certificates::leaf_terms terms;
  terms.uri = uri_of(request, root.cluster_id());
  if (!request.server())
    terms.more_uris = identity_urns(identity);
  terms.names = *std::move(names);
  terms.addresses = {"127.0.0.1", "::1"};
  terms.addresses.insert(terms.addresses.end(), request.addresses().begin(),
                         request.addresses().end());
  terms.now_unix_s = request.now_ns() / certificates::ns_a_second;
  terms.valid_s = node_ttl_s;
  terms.clock_slack_s = certificates::clock_slack_of_nodes_s;
  return certificates::sign_leaf(root.root(), request.request(), terms);
}

m::result<void> limit_services(const m::JoinTokenRequest& request,
                               certificates::join_token& token) {
  if (request.services().empty() && !request.no_services())
    return {};
  if (request.server())
    return m::failure{m::errc::bad_request, "a join token for servers cannot limit services"};
  if (request.no_services() && !request.services().empty())
    return m::failure{m::errc::bad_request, "Services and NoServices exclude each other"};
  std::size_t bytes = 0;
  for (const auto& name : request.services()) {
    if (name.empty() || name.find_first_of("*,") != std::string::npos)
      return m::failure{m::errc::bad_request,
                        "each service must be one whole name, without wildcards or commas"};
    bytes += name.size() + 1;
  }
  if (bytes > m::limits::join_token_services_bytes_max)
    return m::failure{m::errc::bad_request,
                      "the service names exceed " +
                          std::to_string(m::limits::join_token_services_bytes_max) + " bytes"};
  token.services.emplace(request.services().begin(), request.services().end());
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
  auto leaf = sign(*root, request, admitted->identity);
  if (!leaf) {
    refuse(leaf.error(), out);
    return index;
  }
  // The root, too: a newcomer knows it by its fingerprint alone.
  out.set_certificate(leaf->cert_pem() + root->root().root_cert());
  out.set_valid_after(leaf->valid_after());
  out.set_valid_before(leaf->valid_before());
  out.set_root_id(root->root().id());
  for (const auto& each : roots.roots())
    out.add_authorities(each.root_cert());
  if (admitted->knows_the_datacenter)
    out.set_configuration(request.terms().configuration());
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
  if (ttl < 0 || ttl > ttl_max || request.uses() > uses_max) {
    refuse(
        {m::errc::bad_request, "a token for joining is good for at most 30 days and 10000 nodes"},
        out);
    return index;
  }
  certificates::join_token said;
  if (auto limited = limit_services(request, said); !limited) {
    refuse(limited.error(), out);
    return index;
  }
  said.issued_unix_ms = request.now_ns() / 1'000'000;
  said.id = certificates::random_id();
  said.datacenter = request.terms().datacenter();
  said.domain = request.terms().domain();
  said.for_servers = request.server();
  said.uses = request.uses() == 0 ? 1 : request.uses();
  said.ends_unix_s = (request.now_ns() + ttl) / certificates::ns_a_second;
  said.servers = {request.terms().servers().begin(), request.terms().servers().end()};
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
