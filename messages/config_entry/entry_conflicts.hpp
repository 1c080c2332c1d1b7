// Whether a write or delete of one config entry breaks what other entries rely on. Pure.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/config_entry/chain_entries.hpp"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

// The state before the change. Names are in lower case and sorted.
struct stored_entries {
  find_entry find;
  std::function<std::vector<std::string>(std::string_view kind)> names;
  // The entries of a kind that have this service among their linked_services().
  std::function<std::vector<std::string>(std::string_view kind, const std::string& service)>
      linking_to;
};

struct entry_change {
  std::string kind;
  std::string name;
  std::optional<ConfigEntry> entry;  // unset: it is deleted
};

// The services whose chains a router, splitter, resolver or ingress gateway depends on.
std::vector<std::string> linked_services(const ConfigEntry& entry);

// Fails with errc::failed and the cause. A chain that is already broken does not block a change to
// another entry. The state machine calls this, so its result must be the same on every server.
result<void> check_conflicts(const stored_entries& stored, const entry_change& change);

}  // namespace troupe::messages::config_entries
