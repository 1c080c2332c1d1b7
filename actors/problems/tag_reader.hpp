// Finds the check-owned tags that no healthy instance holds.
#pragma once

#include <map>
#include <set>
#include <string>

#include "actors/problems/kinds.hpp"
#include "messages/catalog/timeline.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::problems {

// No table lists the services with such tags. So it scans for them once, and then follows the
// timeline.
class tag_reader {
 public:
  void scan(const storage::read_transaction& txn);
  void on_entry(const m::TimelineEntry& entry);
  // Reads only the services that have changed.
  problem_set read(const storage::read_transaction& txn, unix_time now);

 private:
  struct tagged_service {
    std::uint64_t index = 0;
    std::set<std::string> held;                  // at some time
    std::map<std::string, m::Problem> problems;  // by tag
  };

  // False: it has no such tag any more.
  static bool update(const storage::read_transaction& txn, const std::string& name, unix_time now,
                     tagged_service& service);

  std::map<std::string, tagged_service> services_;  // by folded name
};

}  // namespace troupe::actors::problems
