// The commands by which servers identify their cluster and compare their states.
#include "storage/apply.hpp"
#include "storage/cluster/commands.hpp"
#include "storage/meta.hpp"
#include "storage/timeline/timeline_rows.hpp"

namespace troupe::storage {

messages::CommandResult apply_cluster_id(apply_context& batch,
                                         const messages::ClusterIdSet& command) {
  if (command.id() == 0 || meta_number(batch.txn(), meta_rows::cluster_id) != 0)
    return done(false);
  batch.txn().put<meta_table>(meta_rows::cluster_id, number_key(command.id()));
  return done();
}

// Hashing and repair are local to each server: see actors/raft_peer/state_checks.hpp.
messages::CommandResult apply_state_check(apply_context& batch, const messages::StateCheck& check) {
  if (check.has_verdict())
    note_divergence(batch, check.verdict());
  return done();
}

}  // namespace troupe::storage
