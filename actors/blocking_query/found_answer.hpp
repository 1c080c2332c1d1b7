// From a query to its answer: the rows, less what whoever asks may not see; or the bytes that were
// written of them for all who ask the same.
#pragma once

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>

#include <caf/response_promise.hpp>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/encoded_delivery.hpp"
#include "actors/blocking_query/same_question.hpp"

namespace troupe::actors::reads {

// With `written`, `reply` and `rows` are empty.
template <class Reply>
struct found_answer : shared_answers::kept_answer {
  Reply reply{};
  row_list rows = {};  // of `reply`, not yet copied into it
  std::optional<messages::failure> refused = {};
  // For who follows: see FollowedPosition.
  std::uint64_t reached = 0;
  std::uint64_t rights = 0;
  bool only_changes = false;

  // The query returns whatever its index: it is refused, or the caller's permissions changed.
  bool is_urgent = false;
  std::uint64_t index_min = 0;  // of this caller's response, unlike `index`
  // A query that is never shared may set it in `reply` instead.
  std::int64_t peer_synced_until = 0;

  void note_shown(const acl_view& view) {
    is_filtered = view.is_filtered();
    refused = view.refusal();
  }
  void copy_rows() {
    if (rows.field != 0)
      std::exchange(rows, {}).copy_into(reply);
  }
  // Sends the reply with its meta, once it is known how it was served.
  void deliver(caf::response_promise promise, messages::QueryMeta meta, const reader_needs& needs,
               const messages::RequestContext& asked) {
    copy_rows();
    meta.set_index(std::max(meta.index(), index_min));
    meta.set_filtered(is_filtered);
    meta.set_restored(restored);
    meta.set_peer_synced_until(std::max(peer_synced_until, reply.meta().peer_synced_until()));
    meta.set_rows_omitted(reply.meta().rows_omitted());
    if (reached != 0 || rights != 0) {
      meta.mutable_position()->set_reached(reached);
      meta.mutable_position()->set_rights(rights);
      meta.set_only_changes(only_changes);
    }
    const bool is_slow = written && asked.question() == 0 && is_slow_to_encode(*written, asked);
    if (written && asked.question() != 0)
      meta.set_question(needs.shared->hand_over(std::move(written)));
    else if (written && !is_slow)
      put_encoded(*written, asked, meta);
    *reply.mutable_meta() = std::move(meta);
    auto response = caf::make_message(std::move(reply));
    if (is_slow)
      return deliver_after_encoding(*needs.home, written, asked, std::move(promise),
                                    std::move(response));
    promise.deliver(std::move(response));
  }
};

// Its rows are kept from one time to the next.
template <class Request>
concept uses_overviews = requires(const storage::read_transaction& txn, const Request& request,
                                  const messages::filter::expression& filter, acl_view& view,
                                  kept_overviews& kept, answer_to<Request>& out) {
  query<Request>::run(txn, request, filter, view, kept, out);
};

template <class Request>
concept filters_by_acl = requires(const storage::read_transaction& txn, const Request& request,
                                  const messages::filter::expression& filter, acl_view& view,
                                  answer_to<Request>& out) {
  query<Request>::run(txn, request, filter, view, out);
};

template <class Request>
concept selects_rows = requires(const storage::read_transaction& txn, const Request& request,
                                const messages::filter::expression& filter, acl_view& view,
                                list_output<answer_to<Request>> out) {
  query<Request>::run(txn, request, filter, view, out);
};

// How a query is run this time.
struct query_run {
  const storage::read_transaction& txn;
  const messages::filter::expression& filter;
  const read_caller& by;
  const question_ptr& asked;       // null: it is answered alone
  recent_changes* recent;          // null: it runs on another thread than the reader's
  std::uint64_t touched_from = 0;  // as in pending_query
};

// On any thread.
template <class Request>
found_answer<answer_to<Request>> read_answer(const reader_needs& needs, const Request& request,
                                             const query_run& how) {
  const auto& txn = how.txn;
  found_answer<answer_to<Request>> found;
  acl_view view(needs.access.get(), how.by.who.get());
  found.restored = storage::restored_index(txn);
  if constexpr (uses_overviews<Request>) {
    found.index =
        query<Request>::run(txn, request, how.filter, view, *needs.overviews, found.reply);
  } else if constexpr (selects_rows<Request>) {
    const list_sharing sharing{needs.lists.get(), &found.rows, request.options().min_index() != 0};
    found.index = query<Request>::run(txn, request, how.filter, view, {found.reply, sharing});
  } else if constexpr (filters_by_acl<Request>) {
    found.index = query<Request>::run(txn, request, how.filter, view, found.reply);
  } else {
    found.index = query<Request>::run(txn, request, how.filter, found.reply);
    view.filter(found.reply);
  }
  if constexpr (requires { &query<Request>::complete; })
    query<Request>::complete(needs.access.get(), request, found.reply);
  found.index = std::max(found.restored, found.index);
  found.note_shown(view);
  return found;
}

// On any thread: bytes for all in place of the rows, if these are whole.
template <may_be_shared Request>
void write_answer(const same_question& same, const written_ptr& previous,
                  const storage::read_transaction& txn, const Request& request,
                  found_answer<answer_to<Request>>& found) {
  if constexpr (requires { &rule<Request>::is_for_the_router; }) {
    if (rule<Request>::is_for_the_router(found.reply))
      return;
  }
  found.version = version_of(txn, request);
  found.moment = txn.moment();
  if (found.refused || txn.rows_left() == 0 || txn.failed())
    return;
  found.written = same.question->write(found.reply, found.rows, previous);
  if (found.written) {
    found.reply = {};
    found.rows = {};
  } else if (found.rows.field != 0) {  // the writer may have copied them
    found.reply.GetReflection()->ClearField(
        &found.reply, found.reply.GetDescriptor()->FindFieldByNumber(found.rows.field));
  }
}

template <class Request>
found_answer<answer_to<Request>> find_answer(const reader_needs& needs, const Request& request,
                                             const query_run& how) {
  if constexpr (may_be_shared<Request>) {
    if (const auto same = find_same(needs, how.asked, request, how.by); same.question) {
      if (still_stands(same.question->answer, how.txn, request))
        return {same.question->answer};
      auto found = read_answer(needs, request, how);
      write_answer(same, same.question->answer.written, how.txn, request, found);
      if (found.written)
        needs.shared->keep(same.question, found);
      return found;
    }
  }
  return read_answer(needs, request, how);
}

}  // namespace troupe::actors::reads
