// Finds out from the catalog whether this node has been declared failed. Pure.
#pragma once

#include <cstdint>
#include <utility>

#include "messages/catalog/owned_tags.hpp"

namespace troupe::actors {

class node_failures {
 public:
  enum class failure : std::uint8_t { none, unless_tags_remain, certain };

  // Whether the node has failed, or was removed, after the results that its checks have now.
  // `health` is its serfHealth, or empty if the catalog shows none.
  failure on_catalog(const messages::HealthCheck& health) {
    const bool is_failed = health.status() == "critical";
    const bool was_failed = std::exchange(is_failed_, is_failed);
    const bool had_gap = std::exchange(has_gap_, false);
    const auto known = std::exchange(fence_, health.modify_index());
    if (known == fence_)
      return failure::none;
    // Without serfHealth, a failure leaves no trace.
    if (std::exchange(was_removed_, fence_ == 0 && known != messages::unread_tag_fence))
      return failure::certain;
    if (known > messages::unread_tag_fence)
      return had_gap || is_failed || !was_failed || was_removed_ ? failure::certain : failure::none;
    // A failure that is already there at the start ended the previous process.
    const bool has_ever_failed = is_failed || health.modify_index() != health.create_index();
    return has_ever_failed && (had_gap || known == 0) ? failure::unless_tags_remain : failure::none;
  }

  void on_outage() { has_gap_ = true; }
  // It will not learn of the next change, so a fence would block its tags for good.
  void on_denial() {
    has_gap_ = true;
    fence_ = 0;
  }

  // For RegisterRequest.tag_fence.
  std::uint64_t fence() const { return fence_; }

 private:
  std::uint64_t fence_ = messages::unread_tag_fence;
  bool is_failed_ = false;
  bool has_gap_ = false;
  bool was_removed_ = false;
};

}  // namespace troupe::actors
