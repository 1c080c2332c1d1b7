#include "storage/log_command.hpp"

#include <algorithm>
#include <string_view>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/error_reason.hpp"
#include "messages/kv/kv_history.pb.h"
#include "messages/readable.hpp"
#include "messages/unknown_case.hpp"
#include "messages/version.hpp"

namespace troupe::storage {

using messages::Command;
using messages::errc;
using messages::failure;
using messages::LogEntry;
using messages::result;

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

// KV operations have no oneof, so they need no walk by reflection.
bool is_only_kv(const Command& command) {
  return command.has_kv() ||
         (command.has_txn() && std::all_of(command.txn().ops().begin(), command.txn().ops().end(),
                                           [](const auto& op) { return op.has_kv(); }));
}

// What of a command this version does not know; empty: nothing.
std::string_view unknown_part(const Command& command) {
  if (const auto verb = unknown_verb(command); !verb.empty())
    return verb;
  return !is_only_kv(command) && messages::has_unknown_case(command) ? "a command field" : "";
}

// 0.10.0 would store an entry of a kind that it does not know under an empty key. It stops at a
// field of Command that it does not know.
std::optional<Command> hidden_from_0_10_0(const Command& command) {
  constexpr unsigned feature_level_of_0_10_0 = 6;
  if (!command.has_config_entry_set() || needed_vocabulary(command) <= feature_level_of_0_10_0)
    return std::nullopt;
  Command moved;
  *moved.mutable_newer_config_entry_set() = command.config_entry_set();
  return moved;
}

failure of_a_newer_version(const LogEntry& entry, const Command& command, std::string_view what) {
  const auto& writer = command.written_by();
  return {errc::corrupt,
          "log entry " + std::to_string(entry.index()) + " holds " + std::string(what) +
              " that troupe " + std::string(messages::troupe_version) + " does not know: start " +
              (writer.empty() ? "a newer version" : "version " + writer) + " on this data",
          messages::error_reason::version_mismatch};
}

}  // namespace

result<std::string> to_log(const Command& command) {
  if (is_empty(command))
    return failure{errc::bad_request, "empty command"};
  if (const auto unknown = unknown_part(command); !unknown.empty())
    return failure{errc::bad_request,
                   "the leader does not know " + std::string(unknown) + " that it was sent"};
  const auto moved = hidden_from_0_10_0(command);
  return messages::to_readable_bytes(moved ? *moved : command, signature());
}

void add_author(std::string& data, const messages::WriteAuthor& author) {
  Command with_author;
  *with_author.mutable_author() = author;
  with_author.AppendToString(&data);
}

result<std::optional<Command>> from_log(const LogEntry& entry) {
  std::optional<Command> command(std::in_place);
  if (!command->ParseFromString(entry.data())) {
    if (is_damaged(entry))
      return failure{errc::corrupt, "log entry " + std::to_string(entry.index()) +
                                        " is damaged: not a valid command"};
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
