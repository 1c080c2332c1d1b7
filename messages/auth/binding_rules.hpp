// Validates a binding rule against its auth method, and applies it to an identity.
#pragma once

#include <optional>
#include <string>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"

namespace troupe::messages::auth {

struct binding {
  std::string name;
  std::string variable;  // of a templated policy
};

result<void> check_binding_rule(const AclBindingRule& rule, const method_config& config);

// Unset if the selector does not match, or if the rule is invalid for the method as it is now.
std::optional<binding> binding_of(const AclBindingRule& rule, const method_config& config,
                                  const AclIdentity& identity);

}  // namespace troupe::messages::auth
