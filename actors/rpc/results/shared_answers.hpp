// Answers that are written once for all who ask the same with the same rights. Who brings a
// question says how its answer is written; who finds the rows writes it when it is first asked for,
// and again once they have changed. Everybody in between gets the same bytes. Belongs to one
// thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/rpc/results/cache_budget.hpp"
#include "actors/rpc/results/shared_row.hpp"
#include "messages/limits.hpp"

namespace troupe::actors {

class counter_metric;

// In the form that its askers take. It never changes, and lives as long as anybody sends it.
struct written_answer {
  virtual ~written_answer() = default;
  virtual std::size_t bytes() const = 0;
  // What its writer needs of it as `previous`, however long a query waits. Null: nothing.
  virtual std::shared_ptr<const written_answer> history() const { return nullptr; }
};
using written_ptr = std::shared_ptr<const written_answer>;

class shared_answers {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  // May run on any thread. Null: this answer is not for sharing.
  // `previous`: what was written last for this question, or null.
  using writer = std::function<written_ptr(google::protobuf::Message& answer, const row_list& rows,
                                           const written_ptr& previous)>;

  struct kept_answer {
    written_ptr written;  // null: there is none
    std::uint64_t index = 0;
    std::uint64_t restored = 0;  // see QueryMeta
    bool is_filtered = false;
    std::uint64_t version = 0;  // of its rows: while they have it, it stands
    std::uint64_t moment = 0;   // the latest of the state at which it was seen to stand
  };
  // One that somebody holds is not forgotten, though its answer may be.
  struct question {
    std::uint64_t number;
    std::string words;
    writer write;
    kept_answer answer = {};              // set by keep()
    std::weak_ptr<question> origin = {};  // what its queries hold: itself, unless it is a variant
    bool is_repeated = false;             // for its owner: a response to it was seen before
  };
  using question_ptr = std::shared_ptr<question>;

  explicit shared_answers(cache_budget& budget = process_cache_budget);

  // Adds one to the words of a question, so that no others can spell the same.
  static void add_word(std::string& words, std::string_view word);

  // Null: nobody has asked it lately.
  question_ptr find(std::string_view words);
  question_ptr find(std::uint64_t number);
  // One that was not found.
  question_ptr add(std::string words, writer write);
  // The same question of those who have this in common, as their rights; empty: of everybody.
  question_ptr variant(const question_ptr& of, std::string_view in_common);
  void keep(const question_ptr& one, kept_answer answer);

  // A message cannot hold a pointer: it holds the receipt, never 0, which is good for one fetch.
  std::uint64_t hand_over(written_ptr answer);
  written_ptr fetch(std::uint64_t receipt);

  // Forgets what nobody asks any more. Every so often.
  void sweep(time_point now);
  std::size_t bytes() const { return account_.bytes(); }

 private:
  struct entry {
    question_ptr asked;
    std::uint64_t sweeps = 0;  // when it was last used
    bool is_set_aside = false;
  };
  using place = std::list<entry>::iterator;

  question_ptr use(place at);
  void make_room();
  void retire_oldest();
  bool keep_history_of_oldest();
  void forget_unless_held(place set_aside);
  static std::size_t bytes_of(const question& one);

  cache_account account_;  // of in_use_
  std::uint64_t last_number_ = 0;
  std::list<entry> in_use_;     // the latest last
  std::list<entry> set_aside_;  // without answers, as long as somebody holds them
  std::unordered_map<std::uint64_t, place> by_number_;
  std::unordered_map<std::string_view, place> by_words_;
  std::vector<written_ptr> handed_over_;  // by receipt, less one
  std::vector<std::uint64_t> free_receipts_;
  std::uint64_t sweeps_ = 0;
  time_point next_sweep_;
  counter_metric& written_;
};

}  // namespace troupe::actors
