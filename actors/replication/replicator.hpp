// What all replicators have in common: they are on every server, and the leader's is at work. What
// an earlier leadership asked no longer counts, and pauses grow with failures.
//
// A Derived has forget(), which clears what it knows of the other datacenter, next(), which asks
// and then calls wait_for(), and fail(why), which does so after pause_after_failure().
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/interfaces.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/state_changes.hpp"
#include "messages/link.pb.h"

namespace troupe::actors::replication {

// A change that follows on the last one waits for others to come along.
inline constexpr std::chrono::milliseconds follow_pause{100};

template <class Derived, class Actor>
class replicator {
 public:
  using pointer = typename Actor::template stateful_pointer<Derived>;

 protected:
  explicit replicator(pointer self) : self_(self) {}

  typename Actor::behavior_type work(const raft_peer_actor& raft_peer,
                                     const state_machine_actor& state_machine) {
    self_->send(raft_peer, m::SubscribeToLeadership{});
    if (state_machine)
      self_->send(state_machine, subscription_to_everything());
    return {
        // From the raft_peer.
        [this](const m::LeadershipChanged& change) {
          if (change.is_leader() == leads_ && change.term() == term_)
            return;
          leads_ = change.is_leader();
          term_ = change.term();
          begin_anew();
        },
        // From the state machine: the state here is another one.
        [this](const m::ChangeSet&) { begin_anew(); },
        // From its own timer.
        [this](const m::ReplicationTick&) {
          ticking_ = false;
          if (leads_ && std::exchange(idle_, false))
            derived().next();
        },
    };
  }

  bool leads() const { return leads_; }

  // Both go on only under the leadership that asked.
  template <class Request, class Then, class Otherwise>
  void ask(Request request, Then then, Otherwise otherwise) {
    self_->request(derived().router(), caf::infinite, std::move(request))
        .then(
            [this, asked_in = leadership_, then](answer_to<Request>& answer) {
              if (asked_in == leadership_)
                then(answer);
            },
            [this, asked_in = leadership_, otherwise](const caf::error& why) {
              if (asked_in == leadership_)
                otherwise(text_of(why));
            });
  }
  template <class Request, class Then>
  void ask(Request request, Then then) {
    ask(std::move(request), std::move(then),
        [this](const std::string& why) { derived().fail(why); });
  }
  // Of several requests that are under way.
  void forget_what_was_asked() { ++leadership_; }

  void wait_for(std::chrono::nanoseconds pause) {
    idle_ = true;
    if (!std::exchange(ticking_, true))
      self_->delayed_send(self_, pause, m::ReplicationTick{});
  }

  // Since the last success.
  int failures() const { return failures_; }
  std::chrono::nanoseconds pause_after_failure() {
    constexpr std::chrono::seconds shortest{1};
    constexpr std::chrono::seconds longest{8};
    constexpr int doublings = 3;
    return std::min(shortest * (1 << std::min(failures_++, doublings)), longest);
  }
  // Each cause is logged once: a denial may follow an outage.
  bool is_new_cause(const std::string& why) { return std::exchange(logged_cause_, why) != why; }
  // Whether something had failed before.
  bool succeed() {
    logged_cause_.clear();
    return std::exchange(failures_, 0) > 0;
  }

  pointer self_;

 private:
  Derived& derived() { return static_cast<Derived&>(*this); }

  void begin_anew() {
    forget_what_was_asked();
    failures_ = 0;
    idle_ = false;
    derived().forget();
    if (leads_)
      derived().next();
  }

  bool leads_ = false;
  std::uint64_t term_ = 0;
  std::uint64_t leadership_ = 0;
  bool idle_ = false;     // the next tick goes on
  bool ticking_ = false;  // one is under way
  int failures_ = 0;
  std::string logged_cause_;
};

}  // namespace troupe::actors::replication
