// A stored KV row without a copy of its value, for code that visits many.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::storage {

struct kv_row_summary {
  std::uint64_t bytes = 0;  // of the key and the value: what a quota counts
  std::string_view session;
  std::uint64_t create_index = 0;
  std::uint64_t modify_index = 0;
  std::int64_t expires_at = 0;
};

kv_row_summary summarize_kv_row(std::string_view stored);

}  // namespace troupe::storage
