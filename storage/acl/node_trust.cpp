#include "storage/acl/node_trust.hpp"

#include <algorithm>
#include <string>

#include "messages/acl/built_in.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits.hpp"
#include "storage/acl/acl_rows.hpp"
#include "storage/apply.hpp"
#include "storage/catalog/commands.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

namespace {

bool can_be_revoked(std::string_view node) {
  return !node.empty() && node.size() <= messages::limits::lmdb_key_bytes_max;
}

void write_tokenless_decision(write_transaction& txn, bool allowed) {
  auto settings = find_node_trust(txn).value_or(messages::NodeTrustSettings());
  settings.set_allow_tokenless_agents(allowed);
  txn.put<node_trust_table>(node_trust_table::current, settings);
}

void write_revocation(write_transaction& txn, const std::string& node, std::int64_t time_ns) {
  messages::RevokedNode row;
  row.set_node(node);
  row.set_revoke_time(std::max(time_ns, revoke_time_of(txn, node).value_or(0)));
  txn.put<revoked_node_table>(revoked_node_table::key(node), row);
}

bool is_raft_server(const transaction& txn, const std::string& node) {
  messages::RaftConfiguration raft;
  raft.ParseFromString(txn.get<meta_table>(meta_rows::configuration).value_or(""));
  return std::any_of(raft.servers().begin(), raft.servers().end(),
                     [&](const auto& server) { return folded(server.node()) == folded(node); });
}

messages::CommandResult revoke_node(apply_context& batch, const std::string& node,
                                    std::int64_t now_ns) {
  if (!can_be_revoked(node))
    return refused("the node name is empty or too long");
  if (is_raft_server(batch.txn(), node))
    return refused("node " + messages::go_quote(node) +
                   " is a server and holds the CA key: only client agents can be revoked");
  write_revocation(batch.txn(), node, now_ns);
  touch_acl(batch, index_names::node_trust);
  if (!batch.txn().contains<node_table>(node_table::key(node)))
    return done(false);
  // Its checks can no longer be updated, so its services would stay healthy forever.
  messages::DeregisterRequest removal;
  removal.set_node(node);
  return apply_deregister(batch, removal);
}

}  // namespace

std::optional<messages::NodeTrustSettings> find_node_trust(const transaction& txn) {
  auto settings = txn.get<node_trust_table>(node_trust_table::current);
  // Since 0.11.0 the row is written before the anonymous token.
  if (!settings &&
      txn.contains<acl_token_table>(acl_token_table::key(messages::acl::anonymous_accessor)))
    settings.emplace().set_upgraded(true);
  return settings;
}

bool allows_tokenless_agents(const transaction& txn, bool configured) {
  const auto settings = find_node_trust(txn).value_or(messages::NodeTrustSettings());
  return settings.has_allow_tokenless_agents() ? settings.allow_tokenless_agents()
                                               : settings.upgraded() || configured;
}

std::optional<std::int64_t> revoke_time_of(const transaction& txn, std::string_view node) {
  if (!can_be_revoked(node))
    return std::nullopt;
  const auto row = txn.get<revoked_node_table>(revoked_node_table::key(node));
  return row ? std::optional(row->revoke_time()) : std::nullopt;
}

void read_node_trust(const transaction& txn, bool configured, messages::AclNodeTrust& out) {
  if (const auto settings = find_node_trust(txn))
    *out.mutable_settings() = *settings;
  out.set_tokenless_agents(allows_tokenless_agents(txn, configured));
  for (auto rows = txn.scan<revoked_node_table>(); rows.next();)
    *out.add_revoked() = rows.value();
}

messages::CommandResult apply_node_trust(apply_context& batch,
                                         const messages::NodeTrustUpdate& update) {
  auto& txn = batch.txn();
  switch (update.change_case()) {
    case messages::NodeTrustUpdate::kInitialize:
      if (find_node_trust(txn))
        return done(false);
      txn.put<node_trust_table>(node_trust_table::current, messages::NodeTrustSettings());
      break;
    case messages::NodeTrustUpdate::kAllowTokenlessAgents:
      write_tokenless_decision(txn, update.allow_tokenless_agents());
      break;
    case messages::NodeTrustUpdate::kRevoke:
      return revoke_node(batch, update.revoke(), update.now_ns());
    case messages::NodeTrustUpdate::kReinstate:
      if (!revoke_time_of(txn, update.reinstate()))
        return done(false);
      txn.erase<revoked_node_table>(revoked_node_table::key(update.reinstate()));
      break;
    case messages::NodeTrustUpdate::CHANGE_NOT_SET:
      return refused("an empty node trust update");
  }
  touch_acl(batch, index_names::node_trust);
  return done();
}

void retain_node_restrictions(write_transaction& txn, const messages::AclNodeTrust& before) {
  if (before.settings().has_allow_tokenless_agents() && !before.tokenless_agents())
    write_tokenless_decision(txn, false);
  for (const auto& row : before.revoked())
    write_revocation(txn, row.node(), row.revoke_time());
}

}  // namespace troupe::storage
