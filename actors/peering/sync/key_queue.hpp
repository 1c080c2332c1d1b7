// The keys that have to be read again, each once. Single keys go first; a range is walked one key
// at a time, so that no step takes long. Too many keys turn into the range of all keys. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

namespace troupe::actors::peering {

using sync_time = std::chrono::steady_clock::time_point;

class key_queue {
 public:
  static constexpr std::size_t capacity = 32'768;  // of keys, and of ranges

  struct entry {
    std::string key;
    sync_time since;
    bool is_from_range = false;
  };
  // The smallest key that is greater than the argument and may need reading.
  using successor = std::function<std::optional<std::string>(std::string_view)>;

  void add(std::string key, sync_time now);
  // All keys that start with `prefix` and are longer.
  void add_range(std::string prefix, sync_time now);

  // Unset: nothing is left.
  std::optional<entry> pop(const successor& next);

  bool empty() const { return keys_.order.empty() && ranges_.order.empty() && !walked_; }
  std::optional<sync_time> oldest() const;

 private:
  struct fifo {
    std::deque<entry> order;
    std::unordered_set<std::string> members;

    void push(std::string key, sync_time since);
    entry pop();
  };

  void collapse_if_full();

  fifo keys_;
  fifo ranges_;
  std::optional<entry> walked_;  // the range in progress
  std::string position_;
};

}  // namespace troupe::actors::peering
