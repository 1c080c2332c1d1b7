// The tables of log/data.mdb: the Raft log of format 1, or a later one's format. See
// stored_format.hpp.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "messages/cluster/raft.pb.h"
#include "storage/lmdb/key.hpp"

namespace troupe::storage {

struct log_entry_table {
  static constexpr const char* name = "log_entries";
  static constexpr std::size_t slot = 0;
  using value = messages::LogEntry;
  static std::string key(std::uint64_t index) { return number_key(index); }
};

// "hard_state": a HardState; "cut_index", "cut_term": the last entry cut off; "format".
struct log_meta_table {
  static constexpr const char* name = "log_meta";
  static constexpr std::size_t slot = 1;
  using value = std::string;
};

inline constexpr std::array log_tables = {log_entry_table::name, log_meta_table::name};

}  // namespace troupe::storage
