#include "actors/rpc/results/shared_answers.hpp"

#include <utility>

#include "actors/telemetry/metrics.hpp"
#include "messages/limits/queries.hpp"

namespace troupe::actors {

shared_answers::shared_answers(cache_budget& budget)
    : account_(cache_kind::responses, budget),
      written_(process_metrics().counter(
          {"answers.written"}, "Responses encoded for sharing between identical requests.")) {}

// -- questions -------------------------------------------------------------------

void shared_answers::add_word(std::string& words, std::string_view word) {
  words.append(std::to_string(word.size())).append(1, ':').append(word);
}

shared_answers::question_ptr shared_answers::find(std::string_view words) {
  const auto found = by_words_.find(words);
  return found == by_words_.end() ? nullptr : use(found->second);
}

shared_answers::question_ptr shared_answers::find(std::uint64_t number) {
  const auto found = by_number_.find(number);
  return found == by_number_.end() ? nullptr : use(found->second);
}

shared_answers::question_ptr shared_answers::add(std::string words, writer write) {
  auto one =
      std::make_shared<question>(question{++last_number_, std::move(words), std::move(write)});
  one->origin = one;
  const auto at = in_use_.insert(in_use_.end(), {one, sweeps_});
  by_number_.emplace(one->number, at);
  by_words_.emplace(one->words, at);
  account_.add(bytes_of(*one));
  make_room();
  return one;
}

shared_answers::question_ptr shared_answers::variant(const question_ptr& of,
                                                     std::string_view in_common) {
  if (in_common.empty())
    return of;
  auto words = (of->words + '/').append(in_common);
  auto one = find(words);
  if (!one)
    one = add(std::move(words), of->write);
  one->origin = of->origin;
  return one;
}

void shared_answers::keep(const question_ptr& one, kept_answer answer) {
  written_.add();
  use(by_number_.at(one->number));
  account_.remove(bytes_of(*one));
  one->answer = std::move(answer);
  account_.add(bytes_of(*one));
  make_room();
}

shared_answers::question_ptr shared_answers::use(place at) {
  in_use_.splice(in_use_.end(), at->is_set_aside ? set_aside_ : in_use_, at);
  if (std::exchange(at->is_set_aside, false))
    account_.add(bytes_of(*at->asked));
  at->sweeps = sweeps_;
  return at->asked;
}

// -- from a reader to the gateway ---------------------------------------------------

std::uint64_t shared_answers::hand_over(written_ptr answer) {
  if (free_receipts_.empty()) {
    handed_over_.push_back(std::move(answer));
    return handed_over_.size();
  }
  const auto receipt = free_receipts_.back();
  free_receipts_.pop_back();
  handed_over_[receipt - 1] = std::move(answer);
  return receipt;
}

written_ptr shared_answers::fetch(std::uint64_t receipt) {
  if (receipt - 1 >= handed_over_.size() || !handed_over_[receipt - 1])
    return nullptr;
  free_receipts_.push_back(receipt);
  return std::move(handed_over_[receipt - 1]);
}

// -- forgetting -----------------------------------------------------------------------

// Its writer holds the words once more.
std::size_t shared_answers::bytes_of(const question& one) {
  constexpr std::size_t bookkeeping_bytes = 1024;
  const auto& written = one.answer.written;
  return bookkeeping_bytes + 2 * one.words.size() + (written ? written->bytes() : 0);
}

// The one that was just used stays until the next sweep.
void shared_answers::make_room() {
  while (in_use_.size() >
         (bytes() > account_.bytes_max() ? 1 : messages::limits::shared_questions_max))
    retire_oldest();
}

void shared_answers::sweep(time_point now) {
  while (bytes() > account_.bytes_max())
    retire_oldest();
  if (now < next_sweep_)
    return;
  next_sweep_ = now + messages::limits::shared_answer_unused_min;
  for (auto each = set_aside_.begin(); each != set_aside_.end();)
    forget_unless_held(each++);
  while (!in_use_.empty() && in_use_.front().sweeps < sweeps_) {
    if (!keep_history_of_oldest())
      retire_oldest();
  }
  ++sweeps_;
}

bool shared_answers::keep_history_of_oldest() {
  auto& one = *in_use_.front().asked;
  const bool is_watched = one.origin.use_count() > 1;
  auto history = is_watched && one.answer.written ? one.answer.written->history() : nullptr;
  if (!history)
    return false;
  account_.remove(bytes_of(one));
  // No state has this version, so it is never served.
  one.answer = {.written = std::move(history), .version = UINT64_MAX, .moment = UINT64_MAX};
  account_.add(bytes_of(one));
  use(in_use_.begin());
  return true;
}

void shared_answers::retire_oldest() {
  const auto at = in_use_.begin();
  account_.remove(bytes_of(*at->asked));
  at->asked->answer = {};
  at->is_set_aside = true;
  set_aside_.splice(set_aside_.end(), in_use_, at);
  forget_unless_held(at);
}

void shared_answers::forget_unless_held(place set_aside) {
  if (set_aside->asked.use_count() > 1)
    return;
  by_words_.erase(set_aside->asked->words);
  by_number_.erase(set_aside->asked->number);
  set_aside_.erase(set_aside);
}

}  // namespace troupe::actors
