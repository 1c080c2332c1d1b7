// Disk space that a server holds back, so that it can still elect a leader, record health and
// delete data when its disk is full. The file has no name, so no backup has it and every exit frees
// it. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <optional>

#include "messages/error_reason.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::storage {

struct volume_space {
  std::uint64_t available = 0;  // to this process
  std::uint64_t reserve = 0;    // that a server on it should hold
};
std::optional<volume_space> measure_volume(const std::filesystem::path& directory);

class disk_reserve {
 public:
  void open(const std::filesystem::path& directory);
  // Frees the reserve, and ends every wait for space.
  void close();
  // Measures the free space, and refills the reserve. It may block.
  void refresh();
  // A write has found the disk full, and there has been no room to refill the reserve since.
  bool is_exhausted() const { return is_exhausted_.load(std::memory_order_relaxed); }
  std::uint64_t held() const { return held_; }

  // After a write found the disk full: frees a part of the reserve, or else waits a moment. False:
  // it is not open, and the write must fail. Never for an fsync, whose retry proves nothing.
  bool make_room();

  template <class Write>
  auto retry_while_full(Write write) {
    auto outcome = write();
    while (!outcome && outcome.error().reason == messages::error_reason::disk_full && make_room())
      outcome = write();
    return outcome;
  }

 private:
  std::mutex mutex_;
  std::condition_variable closed_;
  std::filesystem::path directory_;  // empty: not open
  std::optional<owned_descriptor> file_;
  std::atomic<std::uint64_t> held_{0};
  std::atomic<bool> is_exhausted_{false};
};

disk_reserve& process_disk_reserve();

}  // namespace troupe::storage
