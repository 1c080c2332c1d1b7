// The answers of streams: each change since the last answer, as long as recent_changes has them
// all.
#pragma once

#include <algorithm>
#include <optional>

#include "actors/blocking_query/found_answer.hpp"
#include "storage/meta.hpp"

namespace troupe::actors::reads {

// What it is asked is what has changed.
template <class Request>
concept follows_keys = requires(const storage::read_transaction& txn, const Request& request,
                                answer_to<Request>& out) {
  query<Request>::run(txn, request, nullptr, 0, out);
};

// A list that is answered whole, unless whoever asks says how far they have come.
template <class Request>
concept may_be_followed = requires(const storage::read_transaction& txn, const Request& request) {
  query<Request>::followed_topic(txn, request);
};

template <class Request>
concept follows_topic_prefix = query<Request>::follows_prefix;

template <class Request>
bool is_follower(const Request& request) {
  return follows_keys<Request> || (may_be_followed<Request> && request.options().has_follow() &&
                                   !request.options().follow().whole_only());
}

template <follows_keys Request>
found_answer<answer_to<Request>> find_key_news(const reader_needs& needs, const Request& request,
                                               const query_run& how) {
  found_answer<answer_to<Request>> found;
  found.restored = storage::restored_index(how.txn);
  found.index = std::max(found.restored, query<Request>::run(how.txn, request, how.recent,
                                                             how.touched_from, found.reply));
  acl_view view(needs.access.get(), how.by.who.get());
  view.filter(found.reply);
  found.note_shown(view);
  return found;
}

// With other rights other rows are seen, though none has changed: then the whole list tells.
template <may_be_followed Request>
found_answer<answer_to<Request>> find_list_news(const reader_needs& needs, const Request& request,
                                                const query_run& how) {
  const auto& from = request.options().follow();
  const auto applied = storage::shown_index(how.txn);
  const auto topic = query<Request>::followed_topic(how.txn, request);
  std::optional<storage::known_changes> known;
  if (how.recent != nullptr) {
    how.recent->looked_at(applied);
    if (!topic.empty() && from.reached() != 0 && from.reached() <= applied &&
        from.rights() == how.by.state.fingerprint)
      known = how.recent->find(
          {topic, follows_topic_prefix<Request>, from.reached(), how.touched_from});
  }
  found_answer<answer_to<Request>> found;
  if (known && std::ranges::none_of(known->rows, [](auto* each) { return each->row().empty(); })) {
    acl_view view(needs.access.get(), how.by.who.get());
    for (const auto* change : known->rows)
      query<Request>::add_change(change->row(), request, how.filter, view, found.reply);
    found.index = known->rows.empty() ? request.options().min_index() : known->rows.back()->index();
    found.note_shown(view);
    found.only_changes = true;
  } else {
    found = find_answer(needs, request, how);
  }
  if (!topic.empty())
    found.reached = found.only_changes ? known->up_to : applied;
  return found;
}

// Any query, a stream's or not.
template <class Request>
found_answer<answer_to<Request>> find_rows(const reader_needs& needs, const Request& request,
                                           const query_run& how) {
  if constexpr (may_be_followed<Request>) {
    if (is_follower(request))
      return find_list_news(needs, request, how);
  }
  if constexpr (follows_keys<Request>)
    return find_key_news(needs, request, how);
  else
    return find_answer(needs, request, how);
}

}  // namespace troupe::actors::reads
