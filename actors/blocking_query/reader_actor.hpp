// What the actors kv_shard and catalog have in common: from a message to the query_loop and back.
//
// A read that may be served at once and need not wait is answered from its handler; nothing is
// allocated for it.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <caf/actor_clock.hpp>
#include <caf/actor_system.hpp>
#include <caf/make_message.hpp>
#include <caf/message.hpp>
#include <caf/result.hpp>
#include <caf/typed_response_promise.hpp>

#include "actors/blocking_query/typed_pending_query.hpp"
#include "actors/interfaces.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/io_actor.hpp"
#include "actors/runtime/patience.hpp"

namespace troupe::actors::reads {

// The part that every reader's actor inherits. Handle: kv_shard_actor or catalog_actor.
template <class Handle>
class reader_actor : public io_actor<Handle>, private query_loop::duties {
 public:
  reader_actor(caf::actor_config& config, io_thread& home, reader_needs needs)
      : io_actor<Handle>(config, home),
        needs_(std::move(needs)),
        metrics_(*needs_.metrics),
        loop_(*this, home,
              {needs_.state, needs_.leads, needs_.jitter_seed, needs_.watchers,
               needs_.access.get()}) {}

  void on_exit() override {
    acl_changes_ = {};
    loop_.close();
    needs_.raft_peer = nullptr;
    needs_.state_machine = nullptr;
  }

 protected:
  void start() {
    this->send(needs_.state_machine, m::SubscribeToChanges());
    if (!needs_.access)
      return;
    acl_changes_ = needs_.access->subscribe(
        [this, &home = this->home(), weak = caf::weak_actor_ptr(this->ctrl())] {
          home.post([this, weak] {
            if (const auto alive = weak.lock())
              loop_.permissions_changed();
          });
        });
  }
  query_loop& loop() { return loop_; }

  // Each request is answered by its query<Request>.
  template <class... Requests>
  typename Handle::behavior_type behavior_for(request_list<Requests...>) {
    return {
        // From the router.
        [this](const Requests& request) { return answer(request); }...,
        [this](const m::CancelQuery& cancel) { loop_.cancel({cancel.ticket()}); },
        // From the state machine.
        [this](const m::ChangeSet& change) {
          if (needs_.recent)
            needs_.recent->add(change);
          loop_.changed(change);
        },
    };
  }

 private:
  template <class Request>
  caf::result<answer_to<Request>> answer(const Request& request);

  time_point now() const override { return this->system().clock().now(); }
  void ask_read_index(bool always_confirm) override;
  void continue_later() override {
    this->home().post([self = caf::strong_actor_ptr(this->ctrl()), this] { loop_.run_ready(); });
  }
  void run_beside(std::function<void()> work, std::function<void()> then) override {
    this->home().run_beside(std::move(work), [self = caf::strong_actor_ptr(this->ctrl()),
                                              then = std::move(then)] { then(); });
  }

  reader_needs needs_;
  read_metrics metrics_;
  query_loop loop_;
  std::shared_ptr<void> acl_changes_;
};

template <class Handle>
template <class Request>
caf::result<answer_to<Request>> reader_actor<Handle>::answer(const Request& request) {
  const auto& options = request.options();
  metrics_.queries.add();
  messages::filter::expression filter;
  if (const auto* root = query<Request>::filter_root(); root != nullptr) {
    auto compiled = messages::filter::expression::compile(options.filter(), *root);
    if (!compiled)
      return to_caf(compiled.error());
    filter = std::move(*compiled);
  }
  loop_.expect_wait(options);
  if (is_follower(request))
    needs_.recent->listen();
  const auto txn = loop_.begin_read();
  if (!txn)
    return to_caf(txn.error());
  const auto decision = loop_.decision_for(options);
  const auto by = resolve_caller(needs_.access, request, options.follow().rights());
  auto asked = question_of(needs_, request);
  found_answer<answer_to<Request>> found;
  watch_interest interest;
  bool answered = false;
  bool is_large = false;
  if (decision.route == read_route::serve) {
    is_large = loop_.may_join_another(options) &&
               loop_.is_asked_beside(find_same(needs_, asked, request, by).number());
    if (!is_large) {
      found = run_query(needs_, request, {**txn, filter, by, asked, needs_.recent.get()});
      is_large = (*txn)->rows_left() == 0;
    }
    answered = !is_large &&
               (options.min_index() == 0 || found.is_urgent || found.index > options.min_index());
    if (answered && found.refused) {
      loop_.end_read();
      return to_caf(*found.refused);
    }
    if (!answered) {
      loop_.limit_query();
      interest = query<Request>::interest(**txn, request);
    }
  }
  const auto failed = (*txn)->failed();
  loop_.end_read();
  if (failed)
    return to_caf(*failed);
  if (answered)
    return found.finish(loop_.meta(found.index, decision.consistency), needs_, request.context());

  auto promise = this->template make_response_promise<answer_to<Request>>();
  auto waiting = std::make_unique<typed_pending_query<Request>>(
      request, std::move(filter), std::move(asked), promise, decision, loop_.deadline_for(options),
      needs_, metrics_.blocking);
  loop_.track_caller(*waiting, by.state);
  if (is_large)
    loop_.answer_beside(std::move(waiting), interest);
  else if (decision.route == read_route::serve)
    loop_.wait_for_change(std::move(waiting), std::move(interest));
  else {
    waiting->gate_until = now() + patience_passed_on(patience_of(request) - wait_of(request));
    loop_.wait_at_gate(std::move(waiting), decision.route);
  }
  return promise;
}

template <class Handle>
void reader_actor<Handle>::ask_read_index(bool always_confirm) {
  m::ReadIndexQuery round;
  round.set_always_confirm(always_confirm);
  // The raft_peer answers within the hold; a limit here would cost the clock an entry a round.
  this->request(needs_.raft_peer, caf::infinite, std::move(round))
      .then(
          [this, since = now()](const m::ReadIndexReply&) {
            metrics_.confirmations.add(now() - since);
            loop_.read_index_answered();
          },
          [this](const caf::error& why) { loop_.read_index_refused(from_caf(why)); });
}

}  // namespace troupe::actors::reads
