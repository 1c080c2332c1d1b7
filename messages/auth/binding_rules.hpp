// Validates a binding rule against its auth method, and applies it to a login.
#pragma once

#include <string>
#include <vector>

#include "messages/acl/acl.pb.h"
#include "messages/auth/method_config.hpp"

namespace troupe::messages::auth {

struct binding {
  std::string name;
  std::string variable;  // of a templated policy
  bool is_from_list = false;
};

result<void> check_binding_rule(const AclBindingRule& rule, const method_config& config);

// By its literal name: no claim may choose among the operator's templates.
bool binds_own_template(const AclBindingRule& rule);

// None if the rule does not match, or is not valid. With ${list.NAME} in BindVars, one for each
// element.
std::vector<binding> bindings_of(const AclBindingRule& rule, const method_config& config,
                                 const AclIdentity& identity);

}  // namespace troupe::messages::auth
