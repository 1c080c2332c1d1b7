#include "actors/runtime/authorize.hpp"

#include <utility>

#include "actors/request_rules.hpp"
#include "actors/runtime/digest.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/explanation.hpp"
#include "messages/config_entries/definition.hpp"
#include "messages/go_quote.hpp"

namespace troupe::actors {

using messages::errc;
using messages::failure;
namespace acl = messages::acl;

namespace {

caller_ptr made(acl::permissions may) {
  return std::make_shared<const caller>(caller{{}, std::move(may), 0});
}

// A client agent looks after itself: its node and the services on it.
caller_ptr of_node(const std::string& name) {
  acl::permissions may;
  may.add({"a node's own work",
           {{resource::node, name, false, access::write},
            {resource::node, {}, true, access::read},
            {resource::service, {}, true, access::write}}});
  return made(std::move(may));
}

// Another datacenter's servers copy keys.
caller_ptr of_distant_server() {
  acl::permissions may;
  may.add({"another datacenter's own work",
           {{resource::key, {}, true, access::write},
            {resource::node, {}, true, access::read},
            {resource::service, {}, true, access::read}}});
  return made(std::move(may));
}

}  // namespace

bool is_named(const caller& who) {
  return !who.accessor.empty() && who.accessor != acl::anonymous_accessor;
}

failure denied(const caller& who, resource of, std::string_view name, access wanted) {
  const bool is_anonymous = !is_named(who);
  std::string text = "Permission denied: ";
  text += is_anonymous ? "anonymous token" : "token with AccessorID '" + who.accessor + "'";
  text.append(" lacks permission '").append(acl::name_of(of)).append(":");
  text.append(acl::name_of(wanted)).append("'");
  if (!name.empty())
    text += " on " + messages::go_quote(name);
  if (is_anonymous)
    text += ". The anonymous token is used implicitly when a request does not specify a token.";
  if (who.may.allow(resource::acl, {}, access::read))
    text += "\n" + acl::to_text(acl::explain(who.may, of, name, wanted));
  return {errc::forbidden, std::move(text)};
}

messages::result<void> authorize(const caller& who, resource of, std::string_view name,
                                 access wanted) {
  if (who.may.allow(of, name, wanted))
    return {};
  return denied(who, of, name, wanted);
}

std::optional<audience> audience::of(const access_rules& rules,
                                     const messages::RequestContext& asked) {
  audience found;
  if (!rules)
    return found;
  auto who = rules->find(asked);
  if (!who || (*who)->rights.empty())
    return std::nullopt;
  found.who_ = *std::move(who);
  return found;
}

// Each change makes another object, also one that is taken back.
bool audience::still_has(const access_rules& rules, const messages::RequestContext& asked) const {
  const auto now = of(rules, asked);
  return now && now->who_ == who_;
}

caller_ptr own_work(const messages::RequestContext& asked, std::string_view datacenter) {
  static const auto everything = made(acl::permissions::all());
  static const auto distant = of_distant_server();
  if (asked.this_node())
    return everything;
  if (!asked.has_other_node())
    return nullptr;
  const auto& node = asked.other_node();
  if (!node.server())
    return of_node(node.name());
  return node.datacenter() == datacenter ? everything : distant;
}

caller_ptr caller_with(const messages::AclRights& rights, bool allowed_otherwise) {
  caller known{rights.accessor_id(), acl::permissions(allowed_otherwise), rights.expiration_time()};
  // Only who has a name is told that something was left out.
  std::string all_rules = {is_named(known) ? 'n' : '-', allowed_otherwise ? 'a' : '-'};
  for (const auto& source : rights.sources()) {
    all_rules += std::to_string(source.rules().size()) + ":" + source.rules();
    // Whoever wrote the policy was told what is wrong with it.
    if (auto rules = acl::parse_rules(source.rules()))
      known.may.add({source.policy(), *std::move(rules)});
  }
  known.rights = sha256_digest_of(all_rules);
  return std::make_shared<const caller>(std::move(known));
}

failure unknown_token(bool bootstrapped) {
  return {errc::forbidden,
          bootstrapped ? "ACL not found"
                       : "ACL system must be bootstrapped before making any requests that require "
                         "authorization: ACL not found"};
}

entry_guard guard_of_entry(const std::string& kind, const std::string& name) {
  if (kind == m::config_entries::kinds::exported_services)
    return {resource::mesh, {}};
  return {resource::service, name};
}

}  // namespace troupe::actors
