// The latest changes to the endpoints of one configuration. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "messages/mesh/endpoint_changes.hpp"

namespace troupe::actors::proxy_config {

class endpoint_log {
 public:
  // In changes and their endpoints. Without a call, none is kept.
  void set_capacity(std::size_t capacity) { capacity_ = capacity; }

  // No earlier build can be patched.
  void restart(std::uint64_t build);
  // Gives an existing target these endpoints as of `build`, and records what differs.
  void replace(messages::ProxyConfig& config, int upstream, const std::string& id,
               messages::endpoint_list&& endpoints, std::uint64_t build);

  // The last build that changed anything.
  std::uint64_t latest() const { return changes_.empty() ? first_ : changes_.back().first; }
  // Unset: not all changes after that build are known.
  std::optional<messages::ProxyPatch> since(std::uint64_t build) const;

 private:
  std::list<std::pair<std::uint64_t, messages::EndpointChange>> changes_;  // with their builds
  std::uint64_t first_ = 0;  // the oldest build that can be patched
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace troupe::actors::proxy_config
