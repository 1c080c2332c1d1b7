// The error reasons of ACL tokens and logins.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::messages {

namespace reasons {

// The token to read, not the request's own
inline constexpr named_reason requested_token_not_found{8, "requested_token_not_found"};
inline constexpr named_reason auth_method_not_found{9, "auth_method_not_found"};
// A login matched no binding rule
inline constexpr named_reason no_binding_rule{10, "no_binding_rule"};

inline constexpr named_reason of_login[] = {requested_token_not_found, auth_method_not_found,
                                            no_binding_rule};

}  // namespace reasons

}  // namespace troupe::messages
