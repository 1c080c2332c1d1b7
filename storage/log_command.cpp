#include "storage/log_command.hpp"

#include <algorithm>
#include <string_view>

#include "messages/readable.hpp"
#include "messages/txn/txn_verbs.hpp"
#include "messages/version.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/tables.hpp"

namespace troupe::storage {

using messages::Command;
using messages::errc;
using messages::failure;
using messages::LogEntry;
using messages::result;
using messages::TxnOp;

namespace {

// Behind each command: Protobuf reads a message's fields in any order.
const std::string& signature() {
  static const std::string bytes = [] {
    Command signed_only;
    signed_only.set_written_by(std::string(messages::troupe_version));
    return signed_only.SerializeAsString();
  }();
  return bytes;
}

bool is_empty(const Command& command) {
  return command.kind_case() == Command::KIND_NOT_SET &&
         command.GetReflection()->GetUnknownFields(command).empty();
}

bool is_known(const TxnOp& op) {
  switch (op.kind_case()) {
    case TxnOp::kKv:
      return messages::is_kv_verb(op.kv().verb());
    case TxnOp::kNode:
      return messages::is_catalog_verb(op.node().verb());
    case TxnOp::kService:
      return messages::is_catalog_verb(op.service().verb());
    case TxnOp::kCheck:
      return messages::is_catalog_verb(op.check().verb());
    case TxnOp::KIND_NOT_SET:
      break;
  }
  return false;
}

// What of a command this version does not know; empty: nothing.
std::string_view unknown_part(const Command& command) {
  if (command.kind_case() == Command::KIND_NOT_SET)
    return "a command";
  if (command.has_kv() && !messages::KvWrite::Verb_IsValid(command.kv().verb()))
    return "a verb of the key/value store";
  for (const auto& op : command.txn().ops()) {
    if (!is_known(op))
      return "a verb of a transaction";
  }
  if (command.has_acl() && command.acl().kind_case() == messages::AclWrite::KIND_NOT_SET)
    return "a verb of access control";
  if (command.has_node_trust() &&
      command.node_trust().change_case() == messages::NodeTrustUpdate::CHANGE_NOT_SET)
    return "a node trust update";
  return {};
}

failure of_a_newer_version(const LogEntry& entry, const Command& command, std::string_view what) {
  const auto& writer = command.written_by();
  return {errc::corrupt,
          "log entry " + std::to_string(entry.index()) + " holds " + std::string(what) +
              " that troupe " + std::string(messages::troupe_version) + " does not know: start " +
              (writer.empty() ? "a newer version" : "version " + writer) + " on this data"};
}

// Which no state of 0.8.0 has.
bool is_new_table(std::string_view name) {
  const auto slot = find_state_table(name);
  return slot && *slot >= config_entry_table::slot;
}

}  // namespace

result<std::string> to_log(const Command& command) {
  if (is_empty(command))
    return failure{errc::bad_request, "an empty command"};
  if (const auto unknown = unknown_part(command); !unknown.empty())
    return failure{errc::bad_request,
                   "the leader does not know " + std::string(unknown) + " that it was sent"};
  auto bytes = messages::to_readable_bytes(command);
  if (bytes)
    *bytes += signature();
  return bytes;
}

unsigned needed_vocabulary(const Command& command) {
  const auto& restored = command.restore().rows().rows().table();
  if (command.has_cluster_id() || command.has_state_check())
    return 7;
  if (command.has_node_trust() || command.acl().token_set().rename() ||
      restored == node_trust_table::name || restored == revoked_node_table::name)
    return 7;
  if (const auto& copied = command.acl().copied();
      command.has_replication_source() || !copied.removed_policy_ids().empty() ||
      !copied.removed_role_ids().empty() || !copied.removed_token_ids().empty())
    return 7;
  if (restored == address_table::name)
    return 6;
  if (command.has_config_entry_set() || command.has_config_entry_delete() || is_new_table(restored))
    return 5;
  if (command.has_virtual_ips())
    return 4;
  if (!command.ca_update().root().root().signing_cert().empty())
    return 3;
  if (command.has_restore() || command.has_registrations())
    return 2;
  const auto& ops = command.txn().ops();
  const bool has_end = command.kv().ttl() != 0 || std::any_of(ops.begin(), ops.end(), [](auto& op) {
                         return op.kv().ttl() != 0;
                       });
  return has_end ? 1 : 0;
}

result<std::optional<Command>> from_log(const LogEntry& entry) {
  std::optional<Command> command(std::in_place);
  if (!command->ParseFromString(entry.data())) {
    if (is_damaged(entry))
      return failure{errc::corrupt,
                     "log entry " + std::to_string(entry.index()) + " is no command: damaged"};
    command.reset();
  } else if (is_empty(*command)) {
    command.reset();
  } else if (const auto unknown = unknown_part(*command); !unknown.empty()) {
    return of_a_newer_version(entry, *command, unknown);
  }
  return command;
}

std::optional<messages::StateCheck> state_check_in(const LogEntry& entry) {
  // Asked of every entry, so the field's tag is compared first. to_log() writes the kind first.
  static_assert(Command::kStateCheckFieldNumber == 28);
  constexpr std::string_view tag = "\xe2\x01";
  if (entry.kind() != LogEntry::COMMAND || !entry.data().starts_with(tag))
    return std::nullopt;
  Command command;
  if (!command.ParseFromString(entry.data()) || !command.has_state_check())
    return std::nullopt;
  return command.state_check();
}

bool is_damaged(const LogEntry& entry) {
  return entry.kind() == LogEntry::COMMAND &&
         !messages::has_sound_structure(entry.data(), *Command::descriptor());
}

}  // namespace troupe::storage
