// Where each entry of the Raft log stands: what its segments amount to, without the entries' data.
// Pure; whoever shares it between threads locks it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "messages/cluster/raft.pb.h"
#include "storage/log/log_files.hpp"
#include "storage/log/log_view.hpp"

namespace troupe::storage {

struct entry_place {
  messages::term term;
  std::uint64_t segment;
  std::uint32_t offset;  // of its record in the segment
  std::uint32_t bytes;   // of its record
  std::uint32_t data_bytes;
};

class log_content {
 public:
  // All before the first segment is unknown, and may have been forgotten.
  void begin_behind(messages::log_index last) { first_ = {last.value + 1}; }

  // The next two forget what the position covers; reset() all else too.
  void cut(log_position position);
  void reset(log_position position);
  // In the place of the entry at `index`, and of all after it.
  void replace_from(messages::log_index index, const std::vector<entry_place>& places);

  log_position cut_position() const { return cut_; }
  log_position last() const;
  // The first entry whose place is known: the one behind the cut, in a log that is whole.
  messages::log_index first_known() const { return first_; }
  std::optional<entry_place> find(messages::log_index index) const;
  std::optional<messages::term> term_at(messages::log_index index) const;
  std::uint64_t bytes_after(messages::log_index index) const;

  messages::HardState hard_state;
  std::map<std::uint64_t, std::shared_ptr<log_file>> segments;

 private:
  // There may be millions: what neighbours share stands in their run.
  struct record {
    std::uint32_t offset;
    std::uint32_t end;  // bytes of the run's records up to and with this one
    std::uint32_t data_bytes;
  };
  // Entries of one term in one segment.
  struct run {
    messages::log_index first;
    messages::term term;
    std::uint64_t segment;
    std::uint64_t before;         // bytes of the records of runs before it
    std::uint32_t forgotten = 0;  // of its own
  };

  bool knows(messages::log_index index) const;
  const run& run_of(messages::log_index known) const;
  // Bytes of the records before it; only differences mean something.
  std::uint64_t bytes_before(messages::log_index known) const;
  std::uint64_t total() const;

  log_position cut_{};
  messages::log_index first_{1};  // of records_
  std::deque<record> records_;
  std::deque<run> runs_;  // of records_: none is empty
};

}  // namespace troupe::storage
