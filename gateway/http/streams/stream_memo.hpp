// What streams have derived from one response body, kept with that body for the other streams that
// get it. Only callers with the same permissions get the same body, and events are found by all
// that they were made of, so nothing here can reach a caller who could not have derived it alone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::gateway {

class row_table;

using event_text = std::shared_ptr<const std::string>;

// Belongs to the body's I/O thread, and while `is_busy` to the worker that fills it.
struct stream_memo {
  enum class kind : std::uint8_t { state, snapshot, changes, changes_after_gap };
  struct key {
    kind what = kind::state;
    std::uint64_t index = 0;
    std::uint64_t index_before = 0;  // of changes, as is the next
    std::uint64_t rows_before = 0;   // row_table::serial()
    bool operator==(const key&) const = default;
  };

  // Null: not derived yet.
  event_text find(const key& wanted) const {
    for (const auto& each : events_) {
      if (each.first == wanted)
        return each.second;
    }
    return nullptr;
  }
  // Forgets the oldest beyond twice the body's size.
  event_text keep(const key& of, std::string text, std::size_t body_bytes) {
    constexpr std::size_t count_max = 64;
    constexpr std::size_t spare_bytes = 4096;
    bytes_ += text.size();
    events_.emplace_back(of, std::make_shared<const std::string>(std::move(text)));
    while (events_.size() > count_max ||
           (events_.size() > 1 && bytes_ > 2 * body_bytes + spare_bytes)) {
      bytes_ -= events_.front().second->size();
      events_.erase(events_.begin());
    }
    return events_.back().second;
  }

  std::optional<std::size_t> hash;
  std::shared_ptr<const row_table> rows;

  // The I/O thread's alone.
  bool is_busy = false;
  std::vector<std::function<void()>> waiters;

 private:
  std::vector<std::pair<key, event_text>> events_;
  std::size_t bytes_ = 0;
};

}  // namespace troupe::gateway
