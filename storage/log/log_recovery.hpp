// What the segments of a directory hold, read at the start. Clears what a crash left of the last
// batch, which nobody was told of; refuses a log that is damaged elsewhere.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/log/discarded_tail.hpp"
#include "storage/log/log_content.hpp"
#include "storage/log/log_files.hpp"

namespace troupe::storage {

struct recovered_log {
  log_content content;
  std::uint64_t next_batch = 1;
  std::uint64_t end = 0;  // of the last segment's batches
  discarded_tail discarded;
};

// Unset: there is no segment. Otherwise all that it found is durable.
messages::result<std::optional<recovered_log>> recover_log(log_files& files);

std::string segment_name(std::uint64_t number);
bool is_segment(std::string_view name);

}  // namespace troupe::storage
