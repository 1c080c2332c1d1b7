// The log commands of transactions.
#pragma once

#include <algorithm>
#include <string_view>

#include "messages/catalog/session_checks.hpp"
#include "messages/txn/txn_verbs.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

messages::CommandResult apply_txn(apply_context& batch, messages::Txn& txn);

inline bool has_known_verb(const messages::TxnOp& op) {
  switch (op.kind_case()) {
    case messages::TxnOp::kKv:
      return messages::is_kv_verb(op.kv().verb());
    case messages::TxnOp::kNode:
      return messages::is_catalog_verb(op.node().verb());
    case messages::TxnOp::kService:
      return messages::is_catalog_verb(op.service().verb());
    case messages::TxnOp::kCheck:
      return messages::is_catalog_verb(op.check().verb());
    case messages::TxnOp::KIND_NOT_SET:
      break;
  }
  return false;
}

template <>
struct command_traits<messages::Txn> : with_author {
  static space_policy space(const messages::Txn& command) {
    auto disk = on_full_disk::accepted;
    for (const auto& op : command.ops()) {
      if (const auto& verb = op.kv().verb(); verb == "set" || verb == "cas" || verb == "lock")
        return {on_full_disk::refused};
      if (!op.has_kv() && !op.node().verb().starts_with("delete") &&
          !op.service().verb().starts_with("delete") && !op.check().verb().starts_with("delete"))
        disk = on_full_disk::accepted_from_agents;
    }
    return {disk};
  }
  static messages::CommandResult apply(apply_context& batch, messages::Txn& command) {
    return apply_txn(batch, command);
  }
  static unsigned feature_level(const messages::Txn& command) {
    if (messages::names_session(command))
      return messages::session_check_feature_level;
    const auto has_ttl = [](const auto& op) { return op.kv().ttl() != 0; };
    return std::ranges::any_of(command.ops(), has_ttl) ? 1 : 0;
  }
  static std::string_view unknown_part(const messages::Txn& command) {
    return std::ranges::all_of(command.ops(), has_known_verb) ? "" : "a transaction operation";
  }
};

}  // namespace troupe::storage
