// Filter expressions over an identity: binding rule selectors and auto_config claim assertions.
#pragma once

#include <string>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"

namespace troupe::messages::auth {

// Also refuses a field that the method never provides: `value.typo != guest` would admit everyone.
result<void> check_selector(std::string_view selector, const method_config& config);
// True for an empty selector, false for an invalid one.
bool selector_matches(std::string_view selector, const AclIdentity& identity);

// An assertion is a selector that may contain ${node}, ${segment} and ${partition}.
result<void> check_assertion(std::string_view assertion, const method_config& config);
bool assertion_holds(std::string_view assertion, const std::string& node,
                     const AclIdentity& identity);

}  // namespace troupe::messages::auth
