// Who has come by which token: each is good for so many nodes.
#include <algorithm>
#include <string>
#include <vector>

#include "messages/limits.hpp"
#include "storage/apply.hpp"
#include "storage/ca/commands.hpp"
#include "storage/ca/tables.hpp"

namespace troupe::storage {

namespace {

// By the time of the server that was asked, which stands in the command: alike on all.
void forget_ended(apply_context& batch, std::int64_t now_ns) {
  std::vector<std::string> ended;
  for (auto rows = batch.txn().scan<join_token_table>(""); rows.next();) {
    if (rows.value().ends_ns() < now_ns)
      ended.emplace_back(rows.key());
  }
  for (const auto& id : ended)
    batch.txn().erase<join_token_table>(id);
}

}  // namespace

messages::CommandResult apply_join_token_use(apply_context& batch,
                                             const messages::JoinTokenUse& use) {
  if (use.token_id().empty() || use.token_id().size() > messages::limits::lmdb_key_bytes_max)
    return refused("the join token has no ID");
  if (batch.txn().get<revoked_join_token_table>(use.token_id()))
    return refused("the join token has been revoked");
  forget_ended(batch, use.now_ns());
  auto row = batch.txn().get<join_token_table>(use.token_id()).value_or(messages::JoinTokenUses());
  if (std::find(row.by().begin(), row.by().end(), use.by()) != row.by().end())
    return done();
  if (static_cast<std::uint32_t>(row.by_size()) >= use.uses_max())
    return done(false);
  row.add_by(use.by());
  row.set_ends_ns(use.ends_ns());
  batch.txn().put<join_token_table>(use.token_id(), row);
  return done();
}

}  // namespace troupe::storage
