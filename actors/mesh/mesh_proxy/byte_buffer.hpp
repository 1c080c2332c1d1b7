// The buffers that all connections of a thread take turns with.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace troupe::actors::mesh_proxy {

// Read at once, and so about the most that waits for a slow receiver.
inline constexpr std::size_t read_bytes_max = std::size_t{128} * 1024;

class byte_buffer {
 public:
  // Not initialized, so pages that are never used take no memory.
  explicit byte_buffer(std::size_t capacity)
      : bytes_(std::make_unique_for_overwrite<char[]>(capacity)), capacity_(capacity) {}

  std::span<char> space() { return {bytes_.get() + size_, capacity_ - size_}; }
  void commit(std::size_t count) { size_ += count; }
  // Empties it. The view is valid until the next write.
  std::string_view take() { return {bytes_.get(), std::exchange(size_, 0)}; }

 private:
  std::unique_ptr<char[]> bytes_;
  std::size_t capacity_;
  std::size_t size_ = 0;
};

// All are empty between events.
struct scratch_buffers {
  byte_buffer received{read_bytes_max};
  // With room for a record that an earlier read began, and for the overhead of small records.
  byte_buffer plaintext{2 * read_bytes_max};
  byte_buffer ciphertext{2 * read_bytes_max};
};

}  // namespace troupe::actors::mesh_proxy
