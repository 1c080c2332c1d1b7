// The language of policies: what a text allows, rule by rule.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/result.hpp"

namespace troupe::messages::acl {

enum class resource : std::uint8_t {
  acl,
  agent,
  event,
  identity,
  key,
  keyring,
  mesh,
  node,
  operator_,
  peering,
  query,
  service,
  session,
  intention  // by destination; granted by the `intentions` field of a service rule
};
inline constexpr std::size_t resource_count = 14;

// Each allows what stands before it.
enum class access : std::uint8_t { deny, read, list, write };

std::string_view name_of(resource of);
std::string_view name_of(access level);
std::optional<resource> find_resource(std::string_view name);
std::optional<access> find_access(std::string_view name);
// False for resources that are a single thing, such as `operator`.
bool has_names(resource of);

struct rule {
  resource of = resource::acl;
  std::string name;         // of one thing; empty where the resource has no names
  bool for_prefix = false;  // whatever begins so
  access allowed = access::deny;
};

// The rule in HCL, on one line.
std::string to_text(const rule& one);

// For a policy that is being written. HCL or JSON; keywords and access levels in any case. Anything
// that is not understood fails with errc::failed, naming the cause and its position.
result<std::vector<rule>> parse_rules(std::string_view text);

struct stored_rules {
  std::vector<rule> rules;
  std::vector<std::string> warnings;  // bounded in number and length
};

// For a policy that is already stored, possibly by a release that validated less. Returns the same
// rules as parse_rules() wherever that succeeds. Otherwise it keeps every rule that it understands
// and warns about the rest.
stored_rules parse_stored_rules(std::string_view text);

}  // namespace troupe::messages::acl
