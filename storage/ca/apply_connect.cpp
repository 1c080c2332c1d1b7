// The certificate authority's commands: the first leader makes a root, every later one finds it,
// and whoever configures it may have another one made.
#include "storage/apply.hpp"
#include "storage/ca/commands.hpp"
#include "storage/ca/tables.hpp"

namespace troupe::storage {

messages::CommandResult apply_ca_root(apply_context& batch, messages::CaRootSet command) {
  if (batch.txn().contains<ca_root_table>("active"))
    return done(false);
  command.mutable_root()->set_active(true);
  command.mutable_root()->set_create_index(batch.log_index());
  command.mutable_root()->set_modify_index(batch.log_index());
  batch.txn().put<ca_root_table>("active", command);
  batch.bump(index_names::ca_roots);
  batch.touch(topics::ca_roots);
  return done();
}

namespace {

// It goes on being trusted, and signs no more.
void retire(apply_context& batch, messages::CaRootSet root, std::int64_t kept_until) {
  root.mutable_root()->set_active(false);
  root.mutable_root()->clear_private_key();
  root.mutable_root()->set_kept_until(kept_until);
  root.mutable_root()->set_modify_index(batch.log_index());
  batch.txn().put<ca_root_table>(ca_root_table::key_of_former(root.root().id()), root);
}

}  // namespace

messages::CommandResult apply_ca_update(apply_context& batch, messages::CaUpdate command) {
  auto active = batch.txn().get<ca_root_table>("active");
  const auto current = batch.txn().get<ca_configuration_table>("current");
  if (!active || active->root().id() != command.expected_root_id() ||
      (current ? current->modify_index() : 0) != command.expected_modify_index())
    return done(false);
  if (command.has_configuration()) {
    auto& row = *command.mutable_configuration();
    row.set_create_index(current ? current->create_index() : batch.log_index());
    row.set_modify_index(batch.log_index());
    batch.txn().put<ca_configuration_table>("current", row);
  }
  if (!command.pending_key().empty()) {
    messages::CaConfiguration pending;
    pending.set_pending_key(command.pending_key());
    batch.txn().put<ca_configuration_table>("pending", pending);
  } else if (command.has_pending_key()) {
    batch.txn().erase<ca_configuration_table>("pending");
  }
  if (!command.has_root() && command.forgotten().empty())
    return done();
  for (const auto& id : command.forgotten())
    batch.txn().erase<ca_root_table>(ca_root_table::key_of_former(id));
  if (command.has_root()) {
    retire(batch, *std::move(active), command.kept_until());
    auto& next = *command.mutable_root();
    // One that signed before may do so again.
    batch.txn().erase<ca_root_table>(ca_root_table::key_of_former(next.root().id()));
    next.mutable_root()->set_active(true);
    next.mutable_root()->set_create_index(batch.log_index());
    next.mutable_root()->set_modify_index(batch.log_index());
    batch.txn().put<ca_root_table>("active", next);
  }
  batch.bump(index_names::ca_roots);
  batch.touch(topics::ca_roots);
  return done();
}

}  // namespace troupe::storage
