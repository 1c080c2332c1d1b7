// The rows that a list query has selected so far. They are either in its response or in a cached
// list, and the query narrows and orders both in the same way.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <google/protobuf/repeated_ptr_field.h>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/list_cache.hpp"
#include "actors/blocking_query/query.hpp"

namespace troupe::actors::reads {

template <class Row>
class row_selection {
 public:
  using field = google::protobuf::RepeatedPtrField<Row>;

  row_selection(const storage::read_transaction& txn, const list_sharing& sharing,
                field& in_response)
      : txn_(txn), sharing_(sharing), own_(in_response) {}

  // Selects all rows of the source. On a cache miss, `read(whole)` fills the response; unless
  // `whole`, it may leave out rows that the query would drop. Returns whether all rows are there.
  template <class Read>
  bool load(const storage::list_source& source, const Read& read) {
    using history = list_cache::history;
    auto* cache = sharing_.cache;
    if (cache == nullptr) {
      read(false);
      return false;
    }
    auto [list, seen] = cache->find(txn_, source);
    if (!list) {
      // A list that is read only once would not repay the work.
      const bool whole =
          seen == history::repeated || (seen == history::unknown && sharing_.is_watched);
      const auto budget = txn_.rows_left();
      read(whole);
      const auto cost = budget - txn_.rows_left();
      const bool is_bulky =
          whole && !own_.empty() && cost / static_cast<std::size_t>(own_.size()) > row_cost_max;
      if (!cache->note_read(txn_, source, seen, is_bulky ? list_cache::never_fits : cost) || !whole)
        return whole;
      list = take_rows(source);
      cache->keep(txn_, source, list);
      is_paid_ = true;
    }
    list_ = std::move(list);
    if (is_paid_ || txn_.spend(list_->rows.size())) {
      cached_.reserve(list_->rows.size());
      for (const auto& row : list_->rows)
        cached_.push_back({&row});
    }
    return true;
  }

  // Calls `use` with a container whose elements convert to `const Row&`.
  template <class Use>
  void visit(const Use& use) {
    if (list_)
      use(cached_);
    else
      use(own_);
  }
  template <class Predicate>
  void keep_if(const Predicate& is_wanted) {
    visit(
        [&](auto& rows) { reads::keep_if(rows, [&](const Row& row) { return is_wanted(row); }); });
  }

  // Keeps the rows for which `flags_of` has all `wanted` bits. A cached row stores its flags, which
  // saves a scan several cache misses for each row. So a type of row has one such function.
  void keep_flagged(std::uint64_t (*flags_of)(const Row&), std::uint64_t wanted) {
    if (!list_)
      return keep_if([&](const Row& row) { return (flags_of(row) & wanted) == wanted; });
    std::erase_if(cached_, [&](const reference& each) {
      auto& stored = (*each.row)->flags;
      auto flags = stored.load(std::memory_order_relaxed);
      if (flags == 0) {
        flags = flags_of(each);
        stored.store(flags, std::memory_order_relaxed);
      }
      return (flags & wanted) != wanted;
    });
  }

  // Copies the rows into the response, where they may be modified.
  field& unshare() {
    if (pay_for_output()) {
      for (const Row& row : cached_)
        *own_.Add() = row;
    }
    cached_.clear();
    list_.reset();
    return own_;
  }
  // The last step. `number`: of the response's field.
  void finish(int number) {
    if (cached_.empty() || !pay_for_output())
      return;
    auto& out = *sharing_.rows;
    out.field = number;
    out.rows.reserve(cached_.size());
    for (const auto& each : cached_)
      out.rows.emplace_back(*each.row);
  }

 private:
  // About 16 KiB read for each row. Large values take much memory and little time to decode.
  static constexpr std::size_t row_cost_max = 64;

  struct reference {
    const cached_list::row* row;
    operator const Row&() const { return (*row)->template as<Row>(); }
  };

  cached_list_ptr take_rows(const storage::list_source& source) {
    auto list = std::make_shared<cached_list>();
    list->rows.reserve(static_cast<std::size_t>(own_.size()));
    while (!own_.empty()) {
      std::unique_ptr<const Row> row(own_.ReleaseLast());
      auto key = source.key_of(*row);
      list->add(std::make_shared<const keyed_row>(std::move(key), std::move(row)));
    }
    std::ranges::reverse(list->rows);
    return list;
  }
  // Every selected row may have to be copied or rendered, which takes as long as reading it.
  bool pay_for_output() const {
    return is_paid_ || std::ranges::all_of(cached_, [this](const reference& each) {
             return txn_.spend((*each.row)->bytes() / cached_list::bytes_per_cost);
           });
  }

  const storage::read_transaction& txn_;
  list_sharing sharing_;
  field& own_;
  cached_list_ptr list_;  // null: the rows are in own_
  std::vector<reference> cached_;
  bool is_paid_ = false;  // this transaction has read all rows
};

}  // namespace troupe::actors::reads
