// From a query to its answer: the rows, less what whoever asks may not see; or the bytes that were
// written of them for all who ask the same.
#pragma once

#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>

#include "actors/reads/same_question.hpp"
#include "actors/reads/visible.hpp"
#include "messages/elsewhere.hpp"

namespace troupe::actors::reads {

// With `written`, `reply` is empty.
template <class Reply>
struct found_answer : shared_answers::kept_answer {
  Reply reply{};
  std::optional<messages::failure> refused = {};  // their token has gone
  // For who follows: see FollowedPosition.
  std::uint64_t reached = 0;
  std::uint64_t rights = 0;
  bool only_changes = false;

  void note_shown(const messages::result<bool>& left_out) {
    if (left_out)
      is_filtered = is_filtered || *left_out;
    else
      refused = left_out.error();
  }
  // The reply with its meta, once it is known how it was served.
  Reply&& finish(messages::QueryMeta meta, const reader_needs& needs,
                 const messages::RequestContext& asked) {
    meta.set_filtered(is_filtered);
    meta.set_restored(restored);
    if (reached != 0) {
      meta.mutable_position()->set_reached(reached);
      meta.mutable_position()->set_rights(rights);
      meta.set_only_changes(only_changes);
    }
    if (written && asked.question() != 0)
      meta.set_question(needs.shared->hand_over(std::move(written)));
    else if (written)
      put_encoded(*written, asked, meta);
    *reply.mutable_meta() = std::move(meta);
    return std::move(reply);
  }
};

// Its rows are kept from one time to the next.
template <class Request>
concept uses_overviews = requires(const storage::read_transaction& txn, const Request& request,
                                  const messages::filter::expression& filter, kept_overviews& kept,
                                  answer_to<Request>& out) {
  query<Request>::run(txn, request, filter, kept, out);
};

template <class Request>
concept has_pages = requires(const Request& request) {
  request.page();
};

inline auto& rows_of(messages::KvEntries& answer) {
  return *answer.mutable_entries();
}
inline auto& rows_of(messages::KvKeyNames& answer) {
  return *answer.mutable_keys();
}
inline auto& rows_of(messages::Timeline& answer) {
  return *answer.mutable_entries();
}

// What they may not see leaves no gap in a page, and its end names nothing of it.
template <has_pages Request>
void fill_page(const reader_needs& needs, const storage::read_transaction& txn,
               const Request& request, const messages::filter::expression& filter,
               found_answer<answer_to<Request>>& found) {
  auto& rows = rows_of(found.reply);
  const auto limit = static_cast<int>(request.page().limit());
  while (!found.refused && !found.reply.last().empty() && rows.size() < limit) {
    Request rest = request;
    rest.mutable_page()->set_after(found.reply.last());
    rest.mutable_page()->set_limit(static_cast<std::uint32_t>(limit - rows.size()));
    answer_to<Request> more;
    query<Request>::run(txn, rest, filter, more);
    if (txn.rows_left() == 0 || txn.failed())
      return;
    found.note_shown(show_what_may_be_seen(needs.access, rest, more));
    found.reply.set_last(more.last());
    rows.MergeFrom(rows_of(more));
  }
}

// On any thread.
template <class Request>
found_answer<answer_to<Request>> read_answer(const reader_needs& needs,
                                             const storage::read_transaction& txn,
                                             const Request& request,
                                             const messages::filter::expression& filter) {
  found_answer<answer_to<Request>> found;
  found.restored = storage::restored_index(txn);
  if constexpr (uses_overviews<Request>)
    found.index = query<Request>::run(txn, request, filter, *needs.overviews, found.reply);
  else
    found.index = query<Request>::run(txn, request, filter, found.reply);
  found.index = std::max(found.restored, found.index);
  if (txn.rows_left() == 0 || txn.failed())
    return found;
  found.note_shown(show_what_may_be_seen(needs.access, request, found.reply));
  if constexpr (has_pages<Request>)
    fill_page(needs, txn, request, filter, found);
  return found;
}

// On any thread: bytes for all in place of the rows, if these are whole.
template <may_be_shared Request>
void write_answer(const reader_needs& needs, const same_question& same,
                  const storage::read_transaction& txn, const Request& request,
                  found_answer<answer_to<Request>>& found) {
  if constexpr (std::is_same_v<Request, messages::ServiceHealthQuery>) {
    if (messages::goes_elsewhere(found.reply))
      return;  // the router has to see that
  }
  found.version = version_of(txn, request);
  found.moment = txn.moment();
  if (found.refused || txn.rows_left() == 0 || txn.failed() ||
      !same.shown_to.still_has(needs.access, request.context()))
    return;
  found.written = same.question->write(found.reply);
  if (found.written)
    found.reply = {};
}

// `asked`: of question_of(), on the reader's thread; else null.
template <class Request>
found_answer<answer_to<Request>> find_answer(const reader_needs& needs,
                                             const storage::read_transaction& txn,
                                             const Request& request,
                                             const messages::filter::expression& filter,
                                             const question_ptr& asked) {
  if constexpr (may_be_shared<Request>) {
    if (const auto same = find_same(needs, asked, request); same.question) {
      if (still_stands(same.question->answer, txn, request))
        return {same.question->answer};
      auto found = read_answer(needs, txn, request, filter);
      write_answer(needs, same, txn, request, found);
      if (found.written)
        needs.shared->keep(same.question, found);
      return found;
    }
  }
  return read_answer(needs, txn, request, filter);
}

}  // namespace troupe::actors::reads
