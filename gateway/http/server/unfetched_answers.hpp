// The answers that wait for clients to fetch them, counted over all connections: one client's slow
// line is his own affair, a hundred large answers that nobody takes are the agent's memory.
#pragma once

#include <atomic>
#include <cstddef>
#include <utility>

namespace troupe::gateway {

class unfetched_answers {
 public:
  explicit unfetched_answers(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  bool are_too_many() const { return bytes_.load(std::memory_order_relaxed) >= bytes_max_; }

  // What one answer holds, until this ends.
  class share {
   public:
    share() = default;
    share(unfetched_answers& all, std::size_t bytes) : all_(&all), bytes_(bytes) {
      all_->bytes_.fetch_add(bytes_, std::memory_order_relaxed);
    }
    share(share&& other) noexcept
        : all_(std::exchange(other.all_, nullptr)), bytes_(other.bytes_) {}
    share& operator=(share&& other) noexcept {
      std::swap(all_, other.all_);
      std::swap(bytes_, other.bytes_);
      return *this;
    }
    ~share() {
      if (all_ != nullptr)
        all_->bytes_.fetch_sub(bytes_, std::memory_order_relaxed);
    }

   private:
    unfetched_answers* all_ = nullptr;
    std::size_t bytes_ = 0;
  };

 private:
  const std::size_t bytes_max_;
  std::atomic<std::size_t> bytes_{0};
};

}  // namespace troupe::gateway
