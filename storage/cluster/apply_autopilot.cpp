// Autopilot's configuration: one record, written by the first leader and changed by operators.
#include "messages/gossip/exclusion_timing.hpp"
#include "storage/apply.hpp"
#include "storage/cluster/commands.hpp"
#include "storage/cluster/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

messages::CommandResult apply_autopilot(apply_context& batch,
                                        messages::AutopilotConfigurationSet command) {
  const auto current = batch.txn().get<autopilot_table>("current");
  if (command.only_first() && current)
    return done(false);
  if (command.cas() && (!current || current->modify_index() != command.modify_index()))
    return done(false);
  auto& row = *command.mutable_configuration();
  // This row is the first that a datacenter writes, and a restore replaces it. So one that was
  // upgraded or migrated keeps its default. Below the level, older servers would drop the field.
  row.set_excludes_nodes((!current || current->excludes_nodes()) &&
                         meta_number(batch.txn(), meta_rows::format) >=
                             state_format_at(messages::default_exclusion_feature_level));
  row.set_create_index(current ? current->create_index() : batch.log_index());
  row.set_modify_index(batch.log_index());
  batch.txn().put<autopilot_table>("current", row);
  batch.bump(index_names::autopilot);
  batch.touch(topics::autopilot);
  return done();
}

}  // namespace troupe::storage
