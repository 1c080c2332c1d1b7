#include "actors/authorization/authorize.hpp"

#include <utility>

#include "actors/authorization/policy_cache.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/acl/explanation.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

using messages::errc;
using messages::failure;
namespace acl = messages::acl;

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
  static const auto everything =
      std::make_shared<const caller>(caller{{}, acl::permissions::all(), 0});
  const auto& node = asked.other_node();
  const bool is_trusted = asked.this_node() || (node.server() && node.datacenter() == datacenter);
  return is_trusted && !asked.token_only() ? everything : nullptr;
}

caller_ptr caller_with(const messages::AclRights& rights, bool allowed_otherwise) {
  static policy_cache policies(std::size_t{16} << 20);
  caller known{rights.accessor_id(), acl::permissions(allowed_otherwise), rights.expiration_time()};
  // Only who has a name is told that something was left out.
  std::string all_rules = {is_named(known) ? 'n' : '-', allowed_otherwise ? 'a' : '-'};
  for (const auto& source : rights.sources()) {
    all_rules += std::to_string(source.rules().size()) + ":" + source.rules();
    known.may.add(*policies.parse(source.policy(), source.rules()));
  }
  known.rights = sha256_digest_of(all_rules);
  known.person = rights.person();
  return std::make_shared<const caller>(std::move(known));
}

failure unknown_token(bool bootstrapped) {
  return {errc::forbidden,
          bootstrapped ? "ACL not found"
                       : "ACL system must be bootstrapped before making any requests that require "
                         "authorization: ACL not found",
          messages::error_reason::token_not_found};
}

}  // namespace troupe::actors
