// The process's address space limit (RLIMIT_AS, `ulimit -v`). LMDB maps a state's largest size in
// advance, and that counts against the limit although it uses no memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::storage {

// In bytes; unset: unlimited.
std::optional<std::uint64_t> address_space_limit();

// Whether less is left under the limit than a new thread needs.
bool is_address_space_exhausted();

// The size to map for a file of `file_bytes` that may grow to `wanted`. Under a limit that is a
// third of it, which leaves as much for a snapshot and for the heap. A larger file still gets room
// to grow.
std::size_t map_bytes_within(std::optional<std::uint64_t> limit, std::size_t wanted,
                             std::uint64_t file_bytes);

// How many threads a pool may have. Each reserves a stack and a segment of the allocator.
std::size_t threads_within(std::optional<std::uint64_t> limit, std::size_t wanted);

// Names the limit and how to raise it. Every such text contains `address_space_phrase`.
std::string address_space_advice(std::uint64_t limit);
inline constexpr std::string_view address_space_phrase = "the address space limit";

}  // namespace troupe::storage
