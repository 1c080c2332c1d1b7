// Whether somebody waits for a key of the store to change. The state machine looks before it tells
// the readers of a batch: a write that nobody waits for wakes nobody. Another one says whether
// somebody follows the catalog change by change.
//
// Either the state machine sees the reader here, or the reader sees the change in the state: hence
// the order and the fences.
#pragma once

#include <atomic>

namespace troupe::actors {

class key_watchers {
 public:
  // By a reader, before it reads what somebody may then wait to see changed.
  void add_reader() {
    ++readers_;
    std::atomic_thread_fence(std::memory_order_seq_cst);
  }
  void remove_reader() { --readers_; }

  // By the state machine, once the change can be read.
  bool any() const {
    std::atomic_thread_fence(std::memory_order_seq_cst);
    return readers_ != 0;
  }

 private:
  std::atomic<int> readers_{0};
};

}  // namespace troupe::actors
