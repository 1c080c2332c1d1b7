// Finds the quotas that are nearly used up: those of prefixes, of services, and of the whole state.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/cluster_view/state_space.hpp"
#include "actors/problems/kinds.hpp"
#include "storage/kv_quota/prefix_sizes.hpp"

namespace troupe::actors::problems {

class quota_reader {
 public:
  using may_read_prefix = std::function<bool(std::string_view)>;

  // True: the problems have changed.
  bool update(const storage::read_transaction& txn, const state_space& space, steady_time now,
              unix_time wall);
  // `may` is about all keys under a prefix, since a size tells of each.
  problem_set problems(const may_read_prefix& may) const;
  bool names_prefixes() const { return !prefixes_.empty(); }

 private:
  // True: it has read them again.
  bool update_prefixes(const storage::read_transaction& txn, std::uint64_t state_bytes,
                       steady_time now);

  problem_set found_;
  steady_time next_update_;
  std::deque<std::pair<steady_time, std::uint64_t>> indexes_;  // of the last minutes
  std::vector<storage::prefix_size> prefixes_;                 // while the state is nearly full
  std::vector<storage::prefix_size> histories_;
  steady_time next_scan_;
};

}  // namespace troupe::actors::problems
