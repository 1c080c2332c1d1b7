// Which queries are one question, and whether the answer that was written for it still stands.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "actors/blocking_query/query.hpp"
#include "actors/blocking_query/read_caller.hpp"
#include "actors/blocking_query/reader_needs.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

using question_ptr = shared_answers::question_ptr;

template <class Request>
concept may_be_shared = requires(const storage::read_transaction& txn, const Request& request) {
  query<Request>::version(txn, request);
};

// All of a query but who asks, how fresh it has to be and how long it waits.
template <class Request>
std::string words_of(Request request) {
  request.clear_context();
  auto& options = *request.mutable_options();
  options.clear_consistency();
  options.clear_max_stale_ms();
  options.clear_min_index();
  options.clear_wait_ms();
  if (options.has_follow())
    options.mutable_follow()->Clear();
  std::string words;
  shared_answers::add_word(words, Request::descriptor()->name());
  shared_answers::add_word(words, request.SerializeAsString());
  return words;
}

// What is asked, by whomever; null: it is answered alone.
template <class Request>
question_ptr question_of(const reader_needs& needs, const Request& request) {
  if constexpr (may_be_shared<Request>) {
    const auto& asked = request.context();
    if (needs.shared && asked.question() != 0)
      return needs.shared->find(asked.question());
    if (needs.shared && (asked.takes_encoded() || asked.has_delta())) {
      auto words = words_of(request);
      const auto known = needs.shared->find(words);
      return known ? known : needs.shared->add(std::move(words), encode_answer);
    }
  }
  return nullptr;
}

// The same of those who are shown what this one is.
struct same_question {
  question_ptr question;  // null: there are no others

  std::uint64_t number() const { return question ? question->number : 0; }
};

// Found anew each time, for rights change.
template <class Request>
same_question find_same(const reader_needs& needs, const question_ptr& asked,
                        const Request& request, const read_caller& by) {
  if (!asked || by.refused || (by.who && by.who->rights.empty()))
    return {};
  if (requires { rule<Request>::reads_own_node; } && by.who && !by.who->reads_node.empty())
    return {};
  auto question =
      by.who ? needs.shared->variant(asked, by.who->rights) : needs.shared->variant(asked, {});
  if constexpr (requires { query<Request>::depends_on_index(request); }) {
    if (query<Request>::depends_on_index(request)) {
      if (by.has_changed)
        return {};  // the others may get only the rows that changed
      question = needs.shared->variant(question, std::to_string(request.options().min_index()));
    }
  }
  return {std::move(question)};
}

template <may_be_shared Request>
std::uint64_t version_of(const storage::read_transaction& txn, const Request& request) {
  namespace names = storage::index_names;
  auto version = std::max(storage::restored_index(txn), query<Request>::version(txn, request));
  if (!request.options().near().empty())
    version = std::max(version, storage::largest_index(txn, {names::coordinates}));
  if (!request.options().node_meta().empty())
    version = std::max(version, storage::largest_index(txn, {names::nodes}));
  return version;
}

// Of thousands who are woken together only the first looks at the state.
template <may_be_shared Request>
bool still_stands(shared_answers::kept_answer& answer, const storage::read_transaction& txn,
                  const Request& request) {
  if (!answer.written)
    return false;
  if (answer.moment == txn.moment())
    return true;
  if (answer.version != version_of(txn, request) || txn.rows_left() == 0 || txn.failed())
    return false;
  answer.moment = txn.moment();
  return true;
}

}  // namespace troupe::actors::reads
