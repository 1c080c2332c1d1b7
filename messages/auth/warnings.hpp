// Log lines about stored auth methods and binding rules that a write would now refuse. Each names
// its object and the consequence, and holds no secret.
#pragma once

#include <string>
#include <vector>

#include "messages/acl/acl.pb.h"

namespace troupe::messages::auth {

std::vector<std::string> auth_method_warnings(const AclAuthMethod& method);
std::vector<std::string> binding_rule_warnings(const AclBindingRule& rule,
                                               const AclAuthMethod& method);

}  // namespace troupe::messages::auth
