// The updates that the catalog rejects, each reported as a condition for as long as it matters.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "actors/agent/registry/catalog_diff.hpp"
#include "actors/agent/registry/local_state.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

class sync_rejections {
 public:
  explicit sync_rejections(condition_table& table) : table_(&table) {}

  void note_rejection(const sync_step& step, const messages::failure& why);
  void note_accepted(const sync_step& step);
  // The request of failed_checks_of() has failed too.
  void note_hidden_failure(const std::string& check_id);

  // Marks denied items for a retry, forgets obsolete rejections, and reports the rest.
  // `was_compared`: the sync flags have just been set from the catalog.
  void report(local_state& state, bool was_compared);

 private:
  struct rejection {
    messages::failure why;
    bool hides_failure = false;  // of a critical check: the node could not mark its instance either
  };

  std::vector<condition> conditions(const local_state& state) const;

  std::map<std::pair<sync_item, std::string>, rejection> rejections_;
  condition_table* table_;
  held_conditions conditions_;
};

// The checks of a denied step that prove a failure, as a request for the node's own identity. It
// may have no checks.
messages::RegisterRequest failed_checks_of(const local_state& state, const std::string& node,
                                           const sync_step& denied);

}  // namespace troupe::actors
