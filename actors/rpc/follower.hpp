// Follows a blocking query: decides when the next request is due, and what it waits for. It does no
// I/O and reads no clock. README.md has the rules.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "actors/authorization/acl_outage.hpp"
#include "actors/rpc/freshness.hpp"
#include "actors/rpc/knowledge.hpp"
#include "actors/rpc/query_ticket.hpp"
#include "actors/runtime/backoff.hpp"

namespace troupe::actors {

struct follower_policy {
  backoff retry = {std::chrono::milliseconds{500}, std::chrono::seconds{2}};
  // In place of the backoff while no server responds, where the end of that must show at once.
  std::optional<std::chrono::nanoseconds> outage_delay = {};
  // Names it in the condition for repeated failures. Unset: the owner reports them itself.
  std::optional<std::string_view> task = "A background query";
};

// Without a Value, the owner keeps what it needs of each response.
template <class Value = std::monostate>
class follower {
 public:
  using time_point = std::chrono::steady_clock::time_point;

  explicit follower(const follower_policy& policy = {}) : policy_(policy) {}

  // Completes the next request. Its outcome goes to on_response() or on_failure().
  template <class Query>
  void start(Query& query) {
    due_ = time_point::max();
    ticket_ = new_query_ticket();
    query.mutable_context()->set_ticket(ticket_);
    if (position_.cluster_id != 0)
      set_position(*query.mutable_context()->mutable_seen(), position_);
    const bool blocks = value_ && !failure_;
    query.mutable_options()->set_min_index(blocks ? std::max<std::uint64_t>(position_.index, 1)
                                                  : 0);
  }

  // Any index is taken, also a lower one. `next`: for a query that cannot block.
  void on_response(state_position position, Value value = {}, time_point next = time_point::min()) {
    ticket_ = 0;
    due_ = next;
    position_ = position;
    value_ = std::move(value);
    failure_.reset();
    failures_ = backoffs_ = 0;
    streak_.on_success();
  }

  void on_failure(messages::failure why, time_point now) {
    failure_ = unless_outage(std::move(why));
    if (failure_->code == messages::errc::forbidden)
      value_.reset();
    ++failures_;
    constexpr std::uint64_t scatter = 0x9E3779B97F4A7C15;  // tickets are consecutive
    const auto random = std::exchange(ticket_, 0) * scatter;
    if (policy_.outage_delay && is_in_outage()) {
      backoffs_ = 0;
      due_ = now + *policy_.outage_delay;
    } else {
      due_ = now + policy_.retry.unreported_delay(backoffs_++, random);
    }
    if (policy_.task)
      streak_.on_failure(*policy_.task, *failure_, due_ - now);
  }

  // Ends the backoff: the cause of the failure may be gone.
  void retry() {
    if (ticket_ == 0)
      due_ = time_point::min();
  }
  // The request has ended without telling anything, so the next one is due at once.
  void resend() {
    ticket_ = 0;
    retry();
  }

  knowledge<Value> state() const { return {value(), failure()}; }
  // It outlasts every failure but a denial. Null: there is none.
  const Value* value() const { return value_ ? &*value_ : nullptr; }
  // Null: the last request did not fail.
  const messages::failure* failure() const { return failure_ ? &*failure_ : nullptr; }
  int failures() const { return failures_; }  // since the last response
  bool is_in_outage() const {
    return failure_ &&
           (means_outage(*failure_) || failure_->reason == messages::error_reason::acl_unavailable);
  }
  const state_position& position() const { return position_; }
  std::uint64_t ticket() const { return ticket_; }  // 0: no request is in flight
  time_point due() const { return due_; }           // max(): one is

 private:
  follower_policy policy_;
  std::optional<Value> value_;
  std::optional<messages::failure> failure_;
  state_position position_;
  std::uint64_t ticket_ = 0;
  time_point due_ = time_point::min();
  int failures_ = 0;
  int backoffs_ = 0;
  failure_streak streak_;
};

}  // namespace troupe::actors
