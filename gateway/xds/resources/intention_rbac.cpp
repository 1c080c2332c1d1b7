#include "gateway/xds/resources/intention_rbac.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/system/http_text.hpp"
#include "messages/mesh/intention_rules.hpp"

namespace troupe::gateway::xds {

namespace {

using rbac_v3::Principal;

// The only regular expression of our own. It holds no name, so its program size is constant.
constexpr const char* service_id_pattern =
    "^spiffe://[^/]+(?:/ap/default)?/ns/default/dc/[^/?#]+/svc/[^/?#]+$";

envoy::type::matcher::v3::StringMatcher& add_identity_match(Principal::Set& set) {
  return *set.add_ids()->mutable_authenticated()->mutable_principal_name();
}

void require_mesh_service(const std::string& trust_domain, Principal::Set& all) {
  auto& domain = add_identity_match(all);
  domain.set_prefix("spiffe://" + trust_domain + "/");
  domain.set_ignore_case(true);
  add_identity_match(all).mutable_safe_regex()->set_regex(service_id_pattern);
}

// A principal matches any SAN, and the subject too, all of which a peer's CA chooses freely. The
// first URI alone decides which roots Envoy verifies a certificate with.
void require_issuer(const trusted_domain& domain, rbac_v3::Policy& policy) {
  auto& call = *policy.mutable_condition()->mutable_call_expr();
  call.set_function("startsWith");
  auto& first_uri = *call.mutable_target()->mutable_select_expr();
  first_uri.mutable_operand()->mutable_ident_expr()->set_name("connection");
  first_uri.set_field("uri_san_peer_certificate");
  call.add_args()->mutable_const_expr()->set_string_value(domain.id_prefix());
}

void add_source_name(const std::string& name, bool in_any_case, Principal::Set& any) {
  for (const auto& spelling : spellings_in_certificates(name)) {
    auto& match = add_identity_match(any);
    match.set_suffix("/svc/" + spelling);
    match.set_ignore_case(in_any_case);
  }
}

// Another spelling of a name escapes none of its intentions, and is allowed by none.
void exclude_sources(const std::vector<const m::Intention*>& earlier, Principal::Set& all) {
  if (earlier.empty())
    return;
  auto& any = *all.add_ids()->mutable_not_id()->mutable_or_ids();
  for (const auto* intention : earlier)
    add_source_name(intention->source_name(), true, any);
}

// For the callers of one trust domain.
class policy_writer {
 public:
  policy_writer(const m::ProxyConfig& config, rbac_scope scope, const trusted_domain& domain,
                rbac_v3::RBAC& rules)
      : config_(config), scope_(scope), domain_(domain), rules_(rules) {}

  void add_all(const google::protobuf::RepeatedPtrField<m::Intention>& intentions) {
    for (const auto& intention : intentions) {
      if (!has_source_in(intention, domain_.peer))
        continue;
      if (intention.source_name() == m::intentions::any_service)
        return finish(&intention);
      add_named(intention);
    }
    finish(nullptr);
  }

  const m::AdmittedServices& admitted() const { return admitted_; }

 private:
  // Only an earlier intention with the same name can override it.
  void add_named(const m::Intention& intention) {
    auto& earlier = overriding_[m::folded(intention.source_name())];
    Principal::Set callers;
    add_source_name(intention.source_name(), false, *callers.add_ids()->mutable_or_ids());
    exclude_sources(earlier, callers);
    auto allowed = allowed_by(intention);
    if (earlier.empty() && !is_never(allowed))
      admitted_.add_allowed(intention.source_name());
    else
      admitted_.add_denied(intention.source_name());
    add_policy(std::move(callers), std::move(allowed));
    // Whom a plain allow names is allowed by its own policy, whatever later ones say.
    if (!is_plain_allow(intention) || scope_ == rbac_scope::challenges)
      earlier.push_back(&intention);
  }

  // `wildcard` is null if the default policy decides about the callers that no intention names.
  void finish(const m::Intention* wildcard) {
    std::vector<const m::Intention*> named;
    for (const auto& [name, intentions] : overriding_)
      named.insert(named.end(), intentions.begin(), intentions.end());
    Principal::Set callers;
    exclude_sources(named, callers);
    auto allowed = wildcard != nullptr
                       ? allowed_by(*wildcard)
                       : constant_rule(config_.default_allow() && scope_ != rbac_scope::challenges);
    admitted_.set_others(!is_never(allowed));
    add_policy(std::move(callers), std::move(allowed));
    if (!unconditional_.ids().empty()) {
      Principal::Set all;
      *all.add_ids()->mutable_or_ids() = std::move(unconditional_);
      write("consul-intentions-layer4", std::move(all), constant_rule(true));
    }
  }

  rbac_v3::Permission allowed_by(const m::Intention& intention) const {
    if (intention.source_peer() != domain_.peer)  // another spelling only denies
      return constant_rule(false);
    if (scope_ == rbac_scope::challenges)
      return challenged_requests(intention, config_.default_allow());
    return scope_ == rbac_scope::requests ? allowed_requests(intention, config_.default_allow())
                                          : constant_rule(is_plain_allow(intention));
  }

  // `callers` are conditions that must all hold.
  void add_policy(Principal::Set callers, rbac_v3::Permission allowed) {
    if (is_never(allowed))
      return;
    if (!allowed.any())
      write("consul-intentions-layer7-" + std::to_string(rules_.policies_size()),
            std::move(callers), std::move(allowed));
    else if (callers.ids().empty())
      unconditional_.add_ids()->set_any(true);
    else
      *unconditional_.add_ids()->mutable_and_ids() = std::move(callers);
  }

  void write(const std::string& name, Principal::Set callers, rbac_v3::Permission allowed) {
    require_mesh_service(domain_.name, callers);
    const bool is_local = domain_.peer.empty();
    if (!is_local) {
      // The application would see a local ID in x-forwarded-client-cert.
      auto& local =
          *callers.add_ids()->mutable_not_id()->mutable_authenticated()->mutable_principal_name();
      local.set_prefix("spiffe://" + config_.trust_domain() + "/");
      local.set_ignore_case(true);
    }
    auto& policy = (*rules_.mutable_policies())[is_local ? name : name + "-peer-" + domain_.peer];
    require_issuer(domain_, policy);
    *policy.add_principals()->mutable_and_ids() = std::move(callers);
    *policy.add_permissions() = std::move(allowed);
  }

  const m::ProxyConfig& config_;
  rbac_scope scope_;
  const trusted_domain& domain_;
  rbac_v3::RBAC& rules_;
  std::map<std::string, std::vector<const m::Intention*>> overriding_;  // by folded source name
  Principal::Set unconditional_;
  m::AdmittedServices admitted_;
};

}  // namespace

bool is_plain_allow(const m::Intention& intention) {
  return intention.action() == "allow" && intention.permissions().empty() && !intention.has_jwt();
}

bool has_source_in(const m::Intention& intention, const std::string& peer) {
  return m::intentions::applies_to_peer(intention, peer) &&
         intention.source_sameness_group().empty();
}

// Consul's CA, whose certificates may still be in use, encodes fewer characters.
std::set<std::string> spellings_in_certificates(const std::string& name) {
  return {actors::percent_encoded(name), actors::percent_encoded(name, "$&+,:;=@")};
}

rbac_v3::RBAC intention_rbac(const m::ProxyConfig& config, protected_service service,
                             rbac_scope scope, m::AdmittedCallers* admitted) {
  rbac_v3::RBAC rules;
  for (const auto& domain : trusted_domains(config, service.peers)) {
    policy_writer writer(config, scope, domain, rules);
    writer.add_all(service.intentions);
    if (admitted != nullptr)
      (*admitted->mutable_domains())[domain.peer.empty() ? domain.name
                                                         : domain.name + "/" + domain.peer] =
          writer.admitted();
  }
  return rules;
}

}  // namespace troupe::gateway::xds
