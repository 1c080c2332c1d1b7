// A few large blocks that were freed a moment ago. The allocator returns free memory to the system
// at once, so without these each large request would fault in all its buffers again. Thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <mutex>

namespace troupe::actors {

class spare_blocks {
 public:
  static constexpr std::size_t smallest = std::size_t{32} * 1024;
  static constexpr std::size_t largest = std::size_t{2} << 20;
  static constexpr std::size_t capacity = 2 * largest;  // of all together

  // Null: none fits. Neither this nor put() waits for another thread.
  void* take(std::size_t bytes);
  // Keeps or frees a block from malloc(), with `bytes` usable. The oldest make room.
  void put(void* address, std::size_t bytes);
  // Frees all. To be called every second.
  void release();

 private:
  struct block {
    void* address;
    std::size_t bytes;
  };

  void* remove(std::size_t at);

  std::mutex mutex_;
  std::array<block, 16> blocks_{};  // the oldest first
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

// Those of operator new, in programs that link the allocator.
inline constinit spare_blocks process_spare_blocks;

}  // namespace troupe::actors
