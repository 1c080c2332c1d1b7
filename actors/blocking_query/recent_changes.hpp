// The latest changes of rows, each version of them: what streams tell one by one. Belongs to the
// io_thread of its reader.
//
// It listens from the first question on, and stops when as much has changed as it keeps while
// nobody asks or waits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "actors/cluster_view/key_watchers.hpp"
#include "messages/limits/streams.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

class recent_changes {
 public:
  enum class of : std::uint8_t { keys, catalog };

  // Null: every change is told, whether anybody watches or not.
  recent_changes(of rows, key_watchers* watchers,
                 std::size_t rows_max = messages::limits::recent_changes_max)
      : of_(rows), watchers_(watchers), rows_max_(rows_max) {}
  ~recent_changes() { stop(); }
  recent_changes(const recent_changes&) = delete;
  recent_changes& operator=(const recent_changes&) = delete;

  // Before a question looks at the state.
  void listen();
  // To be kept as long as a question waits.
  std::shared_ptr<void> hold() const { return held_; }
  // That state has all up to this index; what comes later is told.
  void looked_at(std::uint64_t applied);
  void add(const messages::ChangeSet& change);

  // Whether all that was touched after an index is here.
  bool knows_since(std::uint64_t index) const { return is_whole_ && index >= known_from_; }

  struct wanted {
    std::string_view topic;
    bool is_prefix = false;
    std::uint64_t after = 0;
    std::uint64_t touched_from = 0;  // as in pending_query
  };
  // As many as make one answer, good until the next change. Unset: not all of them are here.
  std::optional<storage::known_changes> find(const wanted& those) const;

 private:
  struct batch {
    std::uint64_t index = 0;
    std::vector<messages::RowChange> rows = {};  // by topic, then in order
    std::size_t bytes = 0;
  };

  void stop();
  void forget_up_to(std::uint64_t index);
  void drop_oldest();

  of of_;
  key_watchers* watchers_;
  std::size_t rows_max_;
  bool listens_ = false;
  bool is_whole_ = false;  // a state was looked at since it listens
  std::uint64_t known_from_ = 0;
  std::uint64_t heard_ = 0;
  std::deque<batch> batches_;
  std::size_t rows_ = 0;
  std::size_t bytes_ = 0;
  std::size_t unasked_ = 0;  // rows that came since somebody asked
  std::shared_ptr<void> held_ = std::make_shared<int>();
};

}  // namespace troupe::actors::reads
