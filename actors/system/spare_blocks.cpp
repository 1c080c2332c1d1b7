#include "actors/system/spare_blocks.hpp"

#include <algorithm>
#include <cstdlib>

namespace troupe::actors {

void* spare_blocks::take(std::size_t bytes) {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock)
    return nullptr;
  for (auto at = count_; at-- > 0;) {
    // The allocator itself rounds up by as much as a half.
    if (blocks_[at].bytes >= bytes && blocks_[at].bytes - bytes <= bytes / 2)
      return remove(at);
  }
  return nullptr;
}

void spare_blocks::put(void* address, std::size_t bytes) {
  std::unique_lock lock(mutex_, std::defer_lock);
  if (bytes < smallest || bytes > largest || !lock.try_lock())
    return std::free(address);
  while (count_ == blocks_.size() || bytes_ + bytes > capacity)
    std::free(remove(0));
  blocks_[count_++] = {address, bytes};
  bytes_ += bytes;
}

void spare_blocks::release() {
  const std::lock_guard lock(mutex_);
  while (count_ > 0)
    std::free(remove(count_ - 1));
}

void* spare_blocks::remove(std::size_t at) {
  const auto removed = blocks_[at];
  std::shift_left(blocks_.data() + at, blocks_.data() + count_--, 1);
  bytes_ -= removed.bytes;
  return removed.address;
}

}  // namespace troupe::actors
