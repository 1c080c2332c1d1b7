// What a new leader logs about stored ACL definitions that this version would refuse. Pure.
#pragma once

#include <string>
#include <vector>

#include "messages/acl/acl.pb.h"

namespace troupe::actors {

std::vector<std::string> acl_warnings(const messages::AclNodeTrust& trust);
std::vector<std::string> acl_warnings(const messages::AclPolicies& all);
std::vector<std::string> acl_warnings(const messages::AclAuthMethods& methods,
                                      const messages::AclBindingRules& rules);

}  // namespace troupe::actors
