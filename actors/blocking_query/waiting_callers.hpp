// The distinct callers of a reader's blocking queries. After an ACL change each is resolved once,
// and only the queries of those whose permissions differ are woken. Reads no clock and sends
// nothing.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/authorization/authorize.hpp"

namespace troupe::actors::reads {

// What is compared of a resolved caller.
struct caller_state {
  std::uint64_t fingerprint = 0;  // of the permissions; 0: ACLs do not apply
  std::int64_t expires_at_ns = 0;

  static caller_state of(const messages::result<caller_ptr>& found);
};

class waiting_callers {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  // The watch topic of a caller, which is tracked as long as a query holds this.
  using topic_ptr = std::shared_ptr<const std::string>;

  // `state`: what the query was authorized with.
  topic_ptr add(const messages::RequestContext& context, caller_state state);
  void permissions_changed() { needs_pass_ = needs_pass_ || !callers_.empty(); }

  // When check() has work to do. Unset: not before the next add() or permissions_changed().
  std::optional<time_point> due(time_point now, std::int64_t unix_now_ns) const;
  // Resolves a bounded number of callers. Returns the topics of those whose queries must run again.
  std::vector<std::string> check(access_control& rules, time_point now);

  std::size_t size() const { return callers_.size(); }

 private:
  struct entry {
    messages::RequestContext context;
    topic_ptr topic;
    std::uint64_t fingerprint = 0;  // 0: its queries were authorized with different ones
    caller_ptr undigested = {};  // a caller without a digest of its rules is compared by identity
  };

  void note_expiry(std::int64_t at_ns);

  std::map<std::string, entry> callers_;
  std::uint64_t last_topic_ = 0;
  std::size_t prune_at_ = 0;
  bool needs_pass_ = false;
  std::optional<std::string> resume_at_;  // set during a pass over all callers
  time_point paused_until_;
  std::int64_t next_expiry_ns_ = 0;
};

}  // namespace troupe::actors::reads
