#include "actors/acl/local_rules.hpp"

#include <utility>

#include <openssl/crypto.h>

namespace troupe::actors::tokens {

namespace {

// However much of it is right, the answer takes as long.
bool is_same(const std::string& shown, const std::string& kept) {
  return !kept.empty() && shown.size() == kept.size() &&
         CRYPTO_memcmp(shown.data(), kept.data(), kept.size()) == 0;
}

}  // namespace

caller_ptr known_without_policies(const local_rules& rules, const messages::RequestContext& asked) {
  if (auto own = own_work(asked, rules.datacenter))
    return own;
  if (!rules.own || !is_same(asked.token(), rules.own->get(agent_token::agent_recovery)))
    return nullptr;
  caller recovering{"agent-recovery-token", messages::acl::permissions(rules.allows_otherwise), 0};
  recovering.may.add({"the agent's recovery token",
                      {{resource::agent, rules.node, false, access::write},
                       {resource::node, {}, true, access::read}}});
  return std::make_shared<const caller>(std::move(recovering));
}

caller_ptr known_caller(const local_rules& rules, const messages::AclRights& rights) {
  auto who = caller_with(rights, rules.allows_otherwise);
  if (!rules.noted)
    return who;
  caller noted = *who;
  noted.rights += noted.accessor;  // each is noted under its own name
  noted.may.only_tell([accessor = noted.accessor, to = rules.noted, now = rules.unix_now_ns](
                          resource of, std::string_view name, access wanted) {
    to->note(accessor, messages::acl::name_of(of), name, messages::acl::name_of(wanted), now());
  });
  return std::make_shared<const caller>(std::move(noted));
}

messages::result<caller_ptr> refused_or_noted(const local_rules& rules, messages::failure why) {
  if (!rules.noted)
    return why;
  rules.noted->note({}, "token", why.detail, "any", rules.unix_now_ns());
  return std::make_shared<const caller>(caller{{}, messages::acl::permissions(true), 0});
}

}  // namespace troupe::actors::tokens
