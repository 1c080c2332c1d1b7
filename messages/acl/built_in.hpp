// Policies that are there without anybody writing them: two that every datacenter has, and
// templates that services, nodes and gateways fill in with their name.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "messages/acl/acl.pb.h"
#include "messages/result.hpp"

namespace troupe::messages::acl {

inline constexpr std::string_view management_policy_id = "00000000-0000-0000-0000-000000000001";
inline constexpr std::string_view reading_policy_id = "00000000-0000-0000-0000-000000000002";
inline constexpr std::string_view anonymous_accessor = "00000000-0000-0000-0000-000000000002";
inline constexpr std::string_view anonymous_secret = "anonymous";
// Of the token of `troupe secure dns`, whose secret every enrolled agent may read.
inline constexpr std::string_view shared_dns_accessor = "00000000-0000-4000-8000-000000000053";

inline bool is_built_in_policy(std::string_view id) {
  return id == management_policy_id || id == reading_policy_id;
}

// Without index and hash.
AclPolicy management_policy();
AclPolicy reading_policy();
AclToken anonymous_token();

struct policy_template {
  std::string_view name;
  std::string_view description;
  std::string_view text;
  bool wants_name;
};
std::span<const policy_template> templates();
// Null: there is none.
const policy_template* find_template(std::string_view name);
// With the name that it is for.
std::string rules_of(const policy_template& from, std::string_view name);

// A service's or node's name within a policy: lower case, digits, - and _, 256 at most.
bool is_identity_name(std::string_view name);

}  // namespace troupe::messages::acl
