// Reads the failing checks from a server's state. Its cost does not depend on those that pass.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>

#include "actors/problems/check_rules.hpp"
#include "actors/problems/lost_services.hpp"
#include "actors/problems/tag_reader.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::problems {

// Of failing checks, and again of instances on failing nodes.
inline constexpr std::size_t rows_read_max = 10'000;

// A new check that has not passed by then counts as failed.
inline constexpr auto startup_grace = 5min;

struct last_change {
  unix_time time{0};
  bool is_first_result = false;
};

// Valid as long as `txn`.
catalog_view catalog_view_of(const storage::read_transaction& txn);

class check_reader {
 public:
  // Differs whenever the result of read() may.
  static std::uint64_t version(const storage::read_transaction& txn);
  // A check that the timeline does not mention has failed since it was first read.
  failing_checks read(const storage::read_transaction& txn, unix_time now);

 private:
  void follow_timeline(const storage::read_transaction& txn);

  std::uint64_t timeline_read_ = 0;
  std::uint64_t timeline_index_ = 0;  // of that entry
  tag_reader tags_;
  std::unordered_map<std::string, last_change> since_;  // by the check's key
};

}  // namespace troupe::actors::problems
