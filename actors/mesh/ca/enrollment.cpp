#include "actors/mesh/ca/enrollment.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

#include "actors/acl/identity.hpp"
#include "actors/authorization/node_certificate.hpp"
#include "actors/system/http_text.hpp"
#include "messages/auth/selectors.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/jwt/jwt.hpp"
#include "messages/network/host_name.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::reads {

namespace m = messages;
using m::errc;
using m::failure;
using m::result;
using m::certificates::join_token;

namespace {

failure refused(std::string why) {
  return {errc::forbidden, std::move(why)};
}

std::string proof_of(const m::EnrollRequest& asked, std::string_view role) {
  return std::string(role) + "." + asked.terms().datacenter() + "." + asked.terms().domain();
}

bool has_proven(const m::EnrollRequest& asked, std::string_view role) {
  const auto& names = asked.proven_names();
  return std::find(names.begin(), names.end(), proof_of(asked, role)) != names.end();
}

std::string new_token_advice(const m::EnrollRequest& request) {
  const std::string start = ": create a new one with `troupe secure ";
  if (request.federates())
    return start + "federate`, and the same options";
  return start + (request.server() ? "token -server`" : "token`");
}

// The sender has these already, and the operator needs them to find the assertion that fails.
failure unsatisfied(const char* rule, const m::EnrollRequest& request, const m::AclIdentity& who) {
  auto text = std::string("the token's claims do not satisfy ") + rule + ": node " +
              m::go_quote(request.node());
  for (const auto& [name, value] :
       std::map<std::string, std::string>(who.value().begin(), who.value().end()))
    text += ", value." + name + " " + m::go_quote(value);
  return refused(std::move(text));
}

failure node_revoked(const m::EnrollRequest& request) {
  return refused("node " + m::go_quote(request.node()) +
                 " has been revoked: it needs a new join token, or `troupe acl node reinstate`");
}

admission new_identity(const m::EnrollRequest& request, bool verified) {
  admission admitted;
  admitted.identity.set_node(request.node());
  admitted.identity.set_verified(verified);
  admitted.identity.set_enrolled_at_ns(request.now_ns());
  return admitted;
}

// Only a join token or JWT yields the shared configuration, which holds the gossip key.
admission introduced(const m::EnrollRequest& request,
                     const std::optional<std::vector<std::string>>& services) {
  auto admitted = new_identity(request, true);
  admitted.knows_the_datacenter = true;
  admitted.identity.set_any_service(!services);
  admitted.identity.set_limited(services.has_value());
  if (services)
    *admitted.identity.mutable_services() = {services->begin(), services->end()};
  return admitted;
}

// A renewal, which keeps the identity, or auto_encrypt.
result<admission> admit_without_token(const m::EnrollRequest& request,
                                      std::optional<std::int64_t> revoked_at_ns) {
  const auto& terms = request.terms();
  if (request.context().this_node() || has_proven(request, "server"))
    return new_identity(request, false);
  if (request.server() || !(terms.anybody() || has_proven(request, "client")))
    return refused(
        "the request has neither a certificate nor a token, and auto_encrypt.allow_tls is not set "
        "on the server");
  const auto presented =
      node_certificate_of({request.proven_names().begin(), request.proven_names().end()},
                          {terms.datacenter(), terms.domain(), terms.anybody()});
  const bool is_same_node = presented && m::folded(presented->node()) == m::folded(request.node());
  if (revoked_at_ns && (!is_same_node || presented->enrolled_at_ns() <= *revoked_at_ns))
    return node_revoked(request);
  if (is_same_node && presented->verified())
    return admission{.use = {}, .to_ask = {}, .identity = *presented};
  if (presented && !is_same_node && !terms.anybody())
    return refused("the certificate of node " + m::go_quote(presented->node()) +
                   " cannot be renewed for " + m::go_quote(request.node()) +
                   ": enroll with a new join token");
  if (!terms.acl_denial().empty())
    return refused("auto_encrypt needs acl.tokens.agent with node:write: " + terms.acl_denial());
  return new_identity(request, terms.acl_verified());
}

result<admission> admit_by_join_token(const m::EnrollRequest& asked, const join_token& shown,
                                      std::optional<std::int64_t> revoked_at_ns) {
  if (revoked_at_ns && shown.issued_unix_ms <= *revoked_at_ns / 1'000'000)
    return node_revoked(asked);
  const auto& issued_by = shown.federation ? shown.federation->primary : shown.datacenter;
  if (issued_by != asked.terms().datacenter())
    return refused("the token is for the datacenter " + issued_by);
  if (shown.federation.has_value() != asked.federates())
    return refused(shown.federation
                       ? "a federation token cannot be used to obtain a node certificate"
                       : "the token is not a federation token");
  if (shown.federation && !asked.terms().has_federation())
    return refused("this server is not in the WAN gossip pool of a primary datacenter");
  if (shown.ends_unix_s * m::certificates::ns_a_second < asked.now_ns())
    return refused("the join token has expired" + new_token_advice(asked));
  if (asked.server() && !shown.for_servers)
    return refused("the join token is not valid for servers" + new_token_advice(asked));
  m::JoinTokenUse use;
  use.set_token_id(shown.id);
  use.set_uses_max(shown.uses);
  use.set_ends_ns(shown.ends_unix_s * m::certificates::ns_a_second);
  use.set_now_ns(asked.now_ns());
  auto admitted = introduced(asked, shown.services);
  admitted.use = std::move(use);
  admitted.federation = shown.federation;
  return admitted;
}

// auto_config.authorization: somebody else signs who a node is.
result<admission> admit_by_others_token(const m::EnrollRequest& asked) {
  const auto& server_assertion = asked.terms().server_claim_assertions();
  if (asked.server() && server_assertion.empty())
    return refused(
        "a server needs a join token signed by this datacenter's CA, unless the servers set "
        "auto_config.authorization.static.server_claim_assertions");
  m::AclAuthMethod method;
  method.set_type("jwt");
  *method.mutable_config() = asked.terms().authorization();
  m::AclLogin login;
  login.set_bearer_token(asked.intro_token());
  login.set_now_ns(asked.now_ns());
  *login.mutable_heard() = asked.heard();
  auto found = identify(method, login);
  if (!found)
    return refused(found.error().detail);
  if (found->to_ask)
    return admission{.use = {}, .to_ask = std::move(found->to_ask)};
  if (!m::auth::assertion_holds(asked.terms().claim_assertions(), asked.node(), found->who))
    return unsatisfied("auto_config.authorization", asked, found->who);
  if (asked.server() && !m::auth::assertion_holds(server_assertion, asked.node(), found->who))
    return unsatisfied("server_claim_assertions", asked, found->who);
  return introduced(asked, std::nullopt);
}

// Letters, digits and hyphens between dots: what else a node may be called is no name of DNS.
bool is_dns_name(std::string_view text) {
  return text.size() < 200 && m::has_host_characters(text) &&
         text.find('_') == std::string_view::npos;
}

// Names of the domain say who somebody is, and "*.dc1.consul" is one as well.
bool is_of_domain(std::string name, const std::string& domain) {
  while (name.ends_with('.'))
    name.pop_back();
  name = m::folded(name);
  const auto own = m::folded(domain);
  return name == own || name.ends_with("." + own);
}

std::string agent_uri(const m::EnrollRequest& request, const std::string& cluster_id) {
  const auto begin = "spiffe://" + cluster_id + ".consul/agent/";
  const auto datacenter = "/dc/" + percent_encoded(request.terms().datacenter());
  return request.server()
             ? begin + "server" + datacenter
             : begin + "client" + datacenter + "/id/" + percent_encoded(request.node());
}

}  // namespace

failure used_up_join_token(const m::EnrollRequest& request) {
  return refused("the join token has reached its maximum number of uses" +
                 new_token_advice(request));
}

result<admission> admit(const m::EnrollRequest& asked, const std::vector<std::string>& authorities,
                        std::optional<std::int64_t> revoked_at_ns) {
  if (asked.node().empty())
    return refused("the request has no node name");
  if (asked.intro_token().empty())
    return admit_without_token(asked, revoked_at_ns);
  const auto claims = m::jwt::verified_claims(asked.intro_token(), authorities);
  if (claims) {
    const auto shown = m::certificates::join_token_of(*claims);
    return shown ? admit_by_join_token(asked, *shown, revoked_at_ns)
                 : result<admission>(shown.error());
  }
  if (asked.terms().has_authorization())
    return revoked_at_ns ? result<admission>(node_revoked(asked)) : admit_by_others_token(asked);
  return refused("the token was not signed by this datacenter's CA");
}

result<std::vector<std::string>> names_of(const m::EnrollRequest& asked) {
  const auto proof = proof_of(asked, asked.server() ? "server" : "client");
  std::vector<std::string> names{proof, "localhost"};
  if (is_dns_name(asked.node()))
    names.push_back(asked.node() + "." + proof);
  for (const auto& name : asked.names()) {
    if (name.empty() || name.find(':') != std::string::npos ||
        is_of_domain(name, asked.terms().domain()))
      return failure{errc::bad_request,
                     "cannot issue a certificate for the name \"" + name +
                         "\": names in the cluster's domain are reserved for agent identities"};
    names.push_back(name);
  }
  return names;
}

result<m::LeafCertificate> sign_node_certificate(const m::CaRootSet& root,
                                                 const m::EnrollRequest& request,
                                                 const m::NodeCertificate& identity) {
  auto names = names_of(request);
  if (!names)
    return names.error();
  m::certificates::leaf_terms terms;
  terms.uri = agent_uri(request, root.cluster_id());
  if (!request.server())
    terms.more_uris = identity_urns(identity);
  terms.names = *std::move(names);
  terms.addresses = {"127.0.0.1", "::1"};
  terms.addresses.insert(terms.addresses.end(), request.addresses().begin(),
                         request.addresses().end());
  terms.now_unix_s = request.now_ns() / m::certificates::ns_a_second;
  terms.valid_s = m::certificates::node_certificate_ttl_s;
  terms.clock_slack_s = m::certificates::clock_slack_of_nodes_s;
  auto leaf = m::certificates::sign_leaf(root.root(), request.request(), terms);
  if (leaf)
    leaf->mutable_cert_pem()->append(root.root().root_cert());
  return leaf;
}

}  // namespace troupe::actors::reads
