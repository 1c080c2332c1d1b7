// Revokes a join token. apply_join_token_use() refuses it from then on.
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "messages/ca/join_token.hpp"
#include "messages/limits.hpp"
#include "storage/ca/commands.hpp"
#include "storage/ca/tables.hpp"

namespace troupe::storage {

namespace {

// A day longer than any token lives, for clocks that differ.
constexpr std::chrono::nanoseconds revocation_retention = std::chrono::days{31};

bool has_root_with_fingerprint(const transaction& txn, const std::string& wanted) {
  for (auto rows = txn.scan<ca_root_table>(); rows.next();) {
    const auto found = messages::certificates::fingerprint(rows.value().root().root_cert());
    if (found && *found == wanted)
      return true;
  }
  return false;
}

void forget_old_revocations(write_transaction& txn, std::uint64_t now_ns) {
  std::vector<std::string> old;
  for (auto rows = txn.scan<revoked_join_token_table>(); rows.next();) {
    if (rows.value() + revocation_retention.count() < now_ns)
      old.emplace_back(rows.key());
  }
  for (const auto& id : old)
    txn.erase<revoked_join_token_table>(id);
}

}  // namespace

messages::CommandResult command_traits<messages::JoinTokenRevoke>::apply(
    apply_context& batch, messages::JoinTokenRevoke& command) {
  auto& txn = batch.txn();
  if (command.token_id().empty() ||
      command.token_id().size() > messages::limits::lmdb_key_bytes_max)
    return refused("the join token has no ID");
  if (!has_root_with_fingerprint(txn, command.authority()))
    return refused("the join token was not issued by this cluster's CA");
  const auto now_ns = static_cast<std::uint64_t>(command.now_ns());
  forget_old_revocations(txn, now_ns);
  txn.put<revoked_join_token_table>(command.token_id(), now_ns);
  return done();
}

}  // namespace troupe::storage
