// A query of one kind that could not be answered from its handler, as the query_loop runs it.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include <caf/response_promise.hpp>

#include "actors/blocking_query/query_loop.hpp"
#include "actors/blocking_query/read_metrics.hpp"
#include "actors/blocking_query/reroute.hpp"
#include "actors/blocking_query/run_query.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/system/prefetch.hpp"

namespace troupe::actors::reads {

template <class Request>
class typed_pending_query : public pending_query {
 public:
  using reply = answer_to<Request>;

  typed_pending_query(Request request, messages::filter::expression filter, question_ptr asked,
                      caf::response_promise promise, read_decision decision, time_point until,
                      const reader_needs& needs, gauge_metric& blocking)
      : pending_query(decision.consistency, until),
        needs_(needs),
        request_(std::move(request)),
        filter_(std::move(filter)),
        asked_(std::move(asked)),
        promise_(std::move(promise)) {
    if (request_.options().min_index() > 0)
      counted_.emplace(blocking);
    if (is_follower(request_))
      recent_ = needs.recent->hold();
  }

  std::uint64_t run(const storage::read_transaction& txn) override {
    prefetch(*this);
    prefetch(request_.context());
    prefetch(request_.options());
    const auto by = current_caller();
    if (is_beside) {
      ran_as_ = by.who;
      found_ = run_query(needs_, request_, {txn, filter_, by, nullptr, nullptr});
    } else {
      found_ = run_query(needs_, request_,
                         {txn, filter_, by, asked_, needs_.recent.get(), touched_from});
    }
    return found_.index;
  }
  bool is_urgent() const override { return found_.is_urgent; }
  watch_interest interest(const storage::read_transaction& txn) const override {
    return query<Request>::interest(txn, request_);
  }
  // What is written is small here, and the others want it.
  void forget_answer() override {
    if (!is_beside || !found_.written)
      found_ = {};
  }
  void deliver(messages::QueryMeta meta) override {
    if (found_.refused)
      return fail(*found_.refused);
    if (!completes(fault_area::read, name(),
                   [&] { found_.deliver(promise_, std::move(meta), needs_, request_.context()); }))
      fail(internal_error());
  }
  void fail(const messages::failure& why) override { promise_.deliver(to_caf(why)); }
  bool reroute(time_point now) override {
    const auto router = router_for(needs_, context(), options(), promise_);
    if (!router || is_beside)
      return false;
    shorten_wait(*request_.mutable_context(), *request_.mutable_options(), deadline - now);
    promise_.delegate(router, request_);
    return true;
  }
  std::string_view name() const override { return Request::descriptor()->name(); }
  const messages::ReadOptions& options() const override { return request_.options(); }
  const messages::RequestContext& context() const override { return request_.context(); }

  std::uint64_t question() const override {
    return find_same(needs_, asked_, request_, current_caller()).number();
  }
  std::uint64_t begin_beside() override {
    const auto by = current_caller();
    began_as_ = by.who;
    beside_for_ = find_same(needs_, asked_, request_, by);
    if (beside_for_.question)
      previous_ = beside_for_.question->answer.written;
    return beside_for_.number();
  }
  void write_beside(const storage::read_transaction& txn) override {
    if constexpr (may_be_shared<Request>) {
      // The permissions may have changed since the question was chosen.
      const bool is_same = !began_as_ || (ran_as_ && ran_as_->rights == began_as_->rights);
      if (beside_for_.question && is_same)
        write_answer(beside_for_, previous_, txn, request_, found_);
    }
    found_.copy_rows();
  }
  bool end_beside() override {
    const auto same = std::exchange(beside_for_, {});
    previous_.reset();
    if (found_.written)
      needs_.shared->keep(same.question, found_);
    return found_.written != nullptr;
  }
  void adopt(const pending_query& leader) override {
    found_ = static_cast<const typed_pending_query&>(leader).found_;
    found_.index_min = 0;
  }
  bool is_known(const storage::read_transaction& txn) const override {
    if constexpr (may_be_shared<Request>) {
      const auto same = find_same(needs_, asked_, request_, current_caller());
      return same.question && still_stands(same.question->answer, txn, request_);
    }
    return false;
  }

 private:
  read_caller current_caller() const {
    return resolve_caller(needs_.access, request_, permissions_seen);
  }

  const reader_needs& needs_;  // of the reader
  Request request_;
  messages::filter::expression filter_;
  question_ptr asked_;
  caf::response_promise promise_;
  found_answer<reply> found_;
  std::optional<counted_among> counted_;  // if it is to block
  std::shared_ptr<void> recent_;          // of who follows
  same_question beside_for_;              // while it is run beside
  written_ptr previous_;                  // of that question, which a worker may not read
  caller_ptr began_as_;
  caller_ptr ran_as_;
};

}  // namespace troupe::actors::reads
