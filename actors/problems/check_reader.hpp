// Reads the failing checks from a server's state. Its cost depends neither on those that pass nor
// on replaced hosts.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "actors/problems/check_rules.hpp"
#include "actors/problems/lost_services.hpp"
#include "actors/problems/replacement_reader.hpp"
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

class check_reader {
 public:
  // Differs whenever the result of read() may.
  static std::uint64_t version(const storage::read_transaction& txn);
  // Its cost follows the changed rows. Call it often, even without a read(): the journal is short.
  void follow(const storage::read_transaction& txn, unix_time now);
  // A check that the timeline does not mention has failed since it was first read.
  failing_checks read(const storage::read_transaction& txn, unix_time now);
  // Without the instances that the last read() found replaced. Valid as long as `txn`.
  catalog_view view(const storage::read_transaction& txn) const;
  replacement_reader& replaced() { return replaced_; }

 private:
  void follow_timeline(const storage::read_transaction& txn);
  void start_over(const storage::read_transaction& txn, unix_time now);
  void on_check(const storage::read_transaction& txn, const std::string& key, unix_time now);
  void match(const storage::read_transaction& txn, unix_time now);
  // Of all nodes if `node` is empty.
  void scan_failing(const storage::read_transaction& txn, const std::string& node);
  bool has_starting_check(const storage::read_transaction& txn, const std::string& key,
                          unix_time now) const;
  void add_failing(const storage::read_transaction& txn, unix_time now, failing_checks& into);
  // True: nothing is left of it.
  bool drop_replaced(affected_node& node) const;
  std::size_t instance_count(const storage::read_transaction& txn,
                             const std::string& service) const;

  std::uint64_t moment_ = 0;  // of the last follow()
  bool has_missed_changes_ = true;
  // Whether it only warns, and the check's key. Without those of history_.
  std::set<std::pair<bool, std::string>> failing_;
  std::unordered_set<std::string> history_;  // folded names of replaced nodes
  replacement_reader replaced_;
  std::uint64_t timeline_read_ = 0;
  std::uint64_t timeline_index_ = 0;  // of that entry
  tag_reader tags_;
  std::unordered_map<std::string, last_change> since_;  // by the check's key
};

}  // namespace troupe::actors::problems
