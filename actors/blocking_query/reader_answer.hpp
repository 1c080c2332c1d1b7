// Answers one kind of query. A read that may be served at once and need not wait is answered from
// its handler.
#pragma once

#include <memory>
#include <utility>

#include "actors/blocking_query/reader_actor.hpp"
#include "actors/blocking_query/typed_pending_query.hpp"
#include "actors/rpc/patience.hpp"

namespace troupe::actors::reads {

template <class Request>
void reader_actor::answer(const Request& request) {
  const auto& options = request.options();
  metrics_.queries.add();
  auto compiled = compile_filter(options, query<Request>::filter_root());
  if (!compiled)
    return fail(compiled.error());
  auto& filter = *compiled;
  loop_.expect_wait(options);
  if (is_follower(request))
    needs_.recent->listen();
  const auto txn = loop_.begin_read();
  if (!txn)
    return fail(txn.error());
  if constexpr (requires { query<Request>::count(**txn, request); })
    query<Request>::count(**txn, request);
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
      return fail(*found.refused);
    }
    if (!answered) {
      loop_.limit_query();
      interest = query<Request>::interest(**txn, request);
    }
  }
  const auto failed = (*txn)->failed();
  loop_.end_read();
  if (failed)
    return fail(*failed);
  if (answered)
    return found.deliver(make_response_promise(), loop_.meta(found.index, decision.consistency),
                         needs_, request.context());

  auto promise = make_response_promise();
  auto waiting = std::make_unique<typed_pending_query<Request>>(
      request, std::move(filter), std::move(asked), promise, decision, loop_.deadline_for(options),
      needs_, metrics_.blocking);
  loop_.track_caller(*waiting, by.state);
  const auto at_gate =
      patience_passed_on(patience_of(request, node_.hold_timeout) - wait_of(request));
  defer(std::move(waiting), std::move(interest), decision.route, is_large, at_gate);
}

}  // namespace troupe::actors::reads
