#include "actors/acl/consul_policies.hpp"

#include <map>
#include <tuple>

#include "messages/acl/own_templates.hpp"
#include "messages/text/hex.hpp"
#include "storage/acl/acl_rows.hpp"

namespace troupe::actors::tokens {

namespace {

// In the order that canonical_rules() needs.
auto rule_position(const messages::acl::rule& one) {
  using messages::acl::resource;
  const bool is_intention = one.of == resource::intention;
  return std::tuple(is_intention ? resource::service : one.of, one.for_prefix, one.name,
                    !is_intention);
}

std::vector<messages::acl::rule> merged_rules(const messages::AclRights& rights) {
  namespace acl = messages::acl;
  std::map<decltype(rule_position({})), acl::rule> merged;
  for (const auto& source : rights.sources()) {
    for (const auto& each : acl::parse_stored_rules(source.rules()).rules) {
      auto& level = merged.try_emplace(rule_position(each), each).first->second.allowed;
      if (level != acl::access::deny && (each.allowed == acl::access::deny || each.allowed > level))
        level = each.allowed;
    }
  }
  if (!rights.settings().default_allow()) {
    // Without rules of their own, mesh and peering follow operator, and intentions follow service.
    for (const char* name :
         {"agent", "event", "key", "keyring", "node", "operator", "query", "service", "session"}) {
      const auto of = *acl::find_resource(name);
      const acl::rule deny{of, "", acl::has_names(of), acl::access::deny};
      merged.try_emplace(rule_position(deny), deny);
    }
  }
  std::vector<acl::rule> rules;
  rules.reserve(merged.size());
  for (auto& [position, each] : merged)
    rules.push_back(std::move(each));
  return rules;
}

}  // namespace

std::string policy_id_from_content(const messages::AclPolicy& policy) {
  auto id = messages::to_hex(storage::hash_of(policy)).substr(0, 32);
  for (const std::size_t at : {8, 13, 18, 23})
    id.insert(at, "-");
  return id;
}

messages::AclPolicy merged_policy(const messages::AclRights& rights,
                                  const std::string& datacenter) {
  messages::AclPolicy policy;
  policy.set_rules(messages::acl::canonical_rules(merged_rules(rights)));
  policy.add_datacenters(datacenter);
  policy.set_id(policy_id_from_content(policy));
  policy.set_name("merged-" + policy.id());
  policy.set_hash(storage::hash_of(policy));
  return policy;
}

}  // namespace troupe::actors::tokens
