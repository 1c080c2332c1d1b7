#include "storage/kv_quota/write_growth.hpp"

#include <string_view>

#include "messages/kv/kv_history.pb.h"
#include "storage/catalog/tables.hpp"
#include "storage/kv/kv_row_summary.hpp"
#include "storage/kv/tables.hpp"
#include "storage/kv_history/plan_change.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

using messages::Command;
using messages::KvWrite;

namespace {

using key_growth = std::map<std::string, kv_usage>;

kv_row_summary stored_row(const transaction& txn, std::string_view key) {
  return summarize_kv_row(txn.get_raw<kv_table>(kv_table::key(key)).value_or(""));
}

kv_usage usage_of(const kv_row_summary& row) {
  return {.bytes = static_cast<std::int64_t>(row.bytes), .keys = row.bytes == 0 ? 0 : 1};
}

kv_usage usage_of(std::string_view key, std::string_view value) {
  return {.bytes = std::ssize(key) + std::ssize(value), .keys = 1};
}

// One that will not match must still get its `false`: that is how a lock is contended.
void add_write(const transaction& txn, const KvWrite& write, key_growth& growth) {
  const auto& entry = write.entry();
  const auto row = stored_row(txn, entry.key());
  if (write.verb() == KvWrite::SET ||
      (write.verb() == KvWrite::CAS && entry.modify_index() == row.modify_index) ||
      (write.verb() == KvWrite::LOCK && (row.session.empty() || row.session == entry.session())))
    growth[entry.key()] = usage_of(entry.key(), entry.value()) - usage_of(row);
}

// It runs on Raft's thread, so only the first keys of a large tree count in its favor.
void add_tree_delete(const transaction& txn, const std::string& prefix, key_growth& growth) {
  constexpr std::size_t counted_keys_max = 4096;
  std::erase_if(growth, [&](const auto& each) { return each.first.starts_with(prefix); });
  for (auto rows = txn.scan<kv_table>(prefix); growth.size() < counted_keys_max && rows.next();)
    growth[std::string(rows.key())] = kv_usage{} - usage_of(summarize_kv_row(rows.raw()));
}

void add_operation(const transaction& txn, const messages::TxnKvOp& op, key_growth& growth) {
  const auto& verb = op.verb();
  if (verb == "set" || verb == "cas" || verb == "lock")
    growth[op.key()] = usage_of(op.key(), op.value()) - usage_of(stored_row(txn, op.key()));
  else if (verb == "delete" || verb == "delete-cas")
    growth[op.key()] = kv_usage{} - usage_of(stored_row(txn, op.key()));
  else if (verb == "delete-tree")
    add_tree_delete(txn, op.key(), growth);
}

// A change that cannot be planned is refused when it is applied.
void add_change(const transaction& txn, const messages::KvApply& change, key_growth& growth) {
  messages::KvPlan plan;
  if (!plan_kv_change(txn, change, shown_index(txn), plan))
    return;
  for (const auto& each : plan.differences())
    growth[each.key()] =
        (each.has_after() ? usage_of(each.key(), each.after().value()) : kv_usage{}) -
        usage_of(stored_row(txn, each.key()));
}

const messages::Txn& txn_in(const Command& command) {
  return command.has_newer_txn() ? command.newer_txn() : command.txn();
}

class catalog_estimate {
 public:
  explicit catalog_estimate(const transaction& txn) : txn_(&txn) {}

  void add(const messages::RegisterRequest& request) {
    add_node(request.node());
    if (request.has_service())
      add_instance(request.node(), request.service());
    if (request.has_check())
      add_check(request.node(), request.check());
    for (const auto& each : request.checks())
      add_check(request.node(), each);
  }

  void add(const messages::TxnOp& op) {
    const auto writes = [](const std::string& verb) { return verb == "set" || verb == "cas"; };
    if (writes(op.node().verb()))
      add_node(op.node().node().node());
    else if (writes(op.service().verb()))
      add_instance(op.service().node(), op.service().service());
    else if (op.service().verb().starts_with("delete"))
      remove_instance(op.service().node(), op.service().service().id());
    else if (writes(op.check().verb()))
      add_check(op.check().check().node(), op.check().check());
  }

  catalog_growth take() { return std::move(growth_); }

 private:
  void add_node(const std::string& node) {
    growth_.has_new_rows |= !txn_->contains<node_table>(node_table::key(node));
  }

  void add_instance(const std::string& node, const messages::NodeService& instance) {
    const auto& id = instance.id().empty() ? instance.service() : instance.id();
    if (txn_->contains<service_by_name_table>(
            service_by_name_table::key(instance.service(), node, id)))
      return;
    growth_.has_new_rows = true;
    ++growth_.instances[instance.service()];
  }

  void remove_instance(const std::string& node, const std::string& id) {
    if (const auto existing = txn_->get<service_table>(service_table::key(node, id)))
      --growth_.instances[existing->service()];
  }

  void add_check(const std::string& node, const messages::HealthCheck& check) {
    const auto& id = check.check_id().empty() ? check.name() : check.check_id();
    growth_.has_checks = true;
    growth_.has_new_rows |= !txn_->contains<check_table>(check_table::key(node, id));
  }

  const transaction* txn_;
  catalog_growth growth_;
};

}  // namespace

bool has_growth_estimate(const Command& command) {
  return command.has_kv() || command.has_kv_apply() || command.has_level_10_kv_apply() ||
         command.has_txn() || command.has_newer_txn() || command.has_register_() ||
         command.has_newer_register() || command.has_registrations();
}

key_growth kv_growth_of(const transaction& txn, const Command& command) {
  key_growth growth;
  if (command.has_kv())
    add_write(txn, command.kv(), growth);
  else if (command.has_kv_apply())
    add_change(txn, command.kv_apply(), growth);
  else if (command.has_level_10_kv_apply())
    add_change(txn, command.level_10_kv_apply(), growth);
  for (const auto& op : txn_in(command).ops())
    add_operation(txn, op.kv(), growth);
  return growth;
}

catalog_growth catalog_growth_of(const transaction& txn, const Command& command) {
  catalog_estimate estimate(txn);
  if (command.has_register_())
    estimate.add(command.register_());
  else if (command.has_newer_register())
    estimate.add(command.newer_register());
  for (const auto& each : command.registrations().requests())
    estimate.add(each);
  for (const auto& op : txn_in(command).ops())
    estimate.add(op);
  return estimate.take();
}

}  // namespace troupe::storage
