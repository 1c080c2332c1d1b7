// The xDS protocol of one stream: what its client subscribes to, what it has, and what to send
// next. Pure.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gateway/xds/ads/discovery_messages.hpp"
#include "gateway/xds/ads/resource_store.hpp"

namespace troupe::gateway::xds {

struct rejection {
  resource_type type = resource_type::secret;
  std::string name;  // empty: the whole state of this type
  std::string message;
  std::int64_t unix_ns = 0;
};

class stream_core {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  // An update waits this long for the ACKs that should precede it.
  static constexpr std::chrono::seconds ack_timeout{5};
  // A rejected resource is sent again after a delay that doubles from the first to the longest.
  static constexpr std::chrono::seconds first_retry_delay{1};
  static constexpr std::chrono::seconds longest_retry_delay{30};
  // Of the names that a client subscribes to or says it has, with their bookkeeping.
  static constexpr std::size_t xds_subscription_bytes_max = std::size_t{8} << 20;

  explicit stream_core(protocol_variant variant) : variant_(variant) {}
  protocol_variant variant() const { return variant_; }

  // Nothing is sent before the first call.
  void set_store(resource_store store);
  void set_endpoints(resource_set::by_name endpoints, resource_pool& pool);
  // Leaves the others as they are. False: one of them is new.
  bool update_endpoints(resource_set::by_name endpoints, resource_pool& pool);
  const resource_store& store() const { return store_; }
  bool has_store() const { return has_store_; }
  // The client has resources from an earlier stream.
  bool is_resumed() const { return is_resumed_; }

  // A failure ends the stream.
  messages::result<void> on_request(discovery_request request, std::int64_t unix_ns);
  // Call it while the stream is writable, and again later if is_waiting() or has_rejections().
  std::optional<discovery_response> next_response(time_point now);
  bool is_waiting() const { return waiting_since_.has_value(); }
  bool has_rejections() const;

  std::vector<std::string> subscribed_names(resource_type type) const;
  // The client has accepted all that it subscribes to.
  bool is_in_sync() const;
  std::vector<rejection> rejections() const;
  // Without those of retries.
  std::vector<rejection> take_new_rejections() { return std::exchange(new_rejections_, {}); }

 private:
  struct entry {
    resource_ptr sent;      // accepted or not; null: the client has none
    bool is_named = false;  // in the subscription
    bool is_owed = false;   // to be sent even if `sent` is current
    bool is_unacked = false;
    bool is_suspect = false;    // was in a rejected response, and is next sent alone
    bool is_inherited = false;  // from an earlier stream, and this one knows no better yet
    std::uint8_t resends = 0;   // as a suspect; may wrap around
  };
  struct retried {
    rejection report;
    std::string version;
    std::chrono::seconds delay = first_retry_delay;
    std::optional<time_point> due = {};
    std::size_t attempts = 0;             // since the last delay
    resource_ptr fallback = {};           // is sent in place of this version
    std::set<std::string> replaced = {};  // of a whole state: those sent as their fallbacks

    bool has_fallback() const { return fallback || !replaced.empty(); }
  };
  struct subscription {
    std::map<std::string, entry, std::less<>> entries;
    std::map<std::string, retried> rejected;
    std::uint64_t unacked_nonce = 0;  // 0: none
    std::size_t unacked_count = 0;  // of resources, also those that it has since unsubscribed from
    std::size_t bytes = 0;
    std::optional<std::string> late_error;
    bool is_open = false;
    bool is_wildcard = false;
    bool had_names = false;
    bool is_held = false;        // a partial whole state would remove what the client has inherited
    bool owes_response = false;  // even an empty one
    bool is_dirty = false;       // something may be due
  };
  struct changes {
    std::vector<resource_ptr> updated;
    std::vector<std::string> removed;
    std::vector<std::string> absent;  // removals of what the client is not known to use
  };

  subscription& of(resource_type type) { return types_[static_cast<std::size_t>(type)]; }
  const subscription& of(resource_type type) const {
    return types_[static_cast<std::size_t>(type)];
  }
  bool is_full_state(resource_type type) const;
  bool is_busy(resource_type type) const;

  void on_ack(const discovery_request& request, std::int64_t unix_ns);
  void on_rejected(const rejection& found);
  bool replace_named(resource_type type, const std::string& message, retried& retry) const;
  void send_alone(resource_type type, const std::string& name);
  void change_subscription(discovery_request& request);
  void replace_subscription(discovery_request& request);
  void prune(resource_type type);

  void retry_rejected(resource_type type, time_point now);
  resource_ptr fallback_for(resource_type type, const resource_ptr& wanted) const;
  changes changes_of(resource_type type) const;
  bool may_update(resource_type type) const;
  bool may_remove() const;
  bool keeps_removed(resource_type type) const;
  std::optional<discovery_response> next_update(resource_type type, bool is_overdue);
  std::optional<discovery_response> next_removal(resource_type type, bool is_overdue);
  void isolate_suspects(resource_type type, changes& due) const;
  discovery_response send(resource_type type, changes due);
  void owe_children(resource_type type, const stored_resource& parent);

  protocol_variant variant_;
  bool has_store_ = false;
  bool is_resumed_ = false;
  resource_store store_;
  std::array<subscription, resource_types> types_;
  std::uint64_t last_nonce_ = 0;
  std::optional<time_point> waiting_since_;
  std::vector<rejection> new_rejections_;
};

}  // namespace troupe::gateway::xds
