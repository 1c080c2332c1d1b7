// ACL filtering. Each feature declares a leave_visible(caller, response) for each of its responses,
// which removes what the caller may not read and returns whether there was any. A query whose
// response has none does not compile.
#pragma once

#include <string>

#include "actors/rpc/request_rule.hpp"

namespace troupe::actors {

inline constexpr const char* hidden_secret = "<hidden>";

inline bool may_read(const caller& who, resource of, const std::string& name) {
  return who.may.allow(of, name, access::read);
}
inline bool manages_acls(const caller& who) {
  return who.may.allow(resource::acl, {}, access::write);
}

// Whether something was left out of which whoever asks is told. Fails with errc::forbidden if the
// token has gone while the query waited.
template <class Request>
m::result<bool> show_what_may_be_seen(const access_rules& rules, const Request& request,
                                      answer_to<Request>& answer) {
  if (!rules || is_for_everybody(request))
    return false;
  const auto who = rules->find(request.context());
  if (!who)
    return who.error();
  return leave_visible(**who, answer) && is_named(**who);
}

}  // namespace troupe::actors
