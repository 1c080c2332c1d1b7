// The permissions of those requests that need several, or one that depends on what they hold.
#include <algorithm>

#include "actors/catalog/catalog_permissions.hpp"
#include "actors/request_rules.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/runtime/authorize_writes.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_rules.hpp"
#include "messages/failure_text.hpp"
#include "messages/gossip/event_names.hpp"
#include "messages/txn/txn_verbs.hpp"
#include "storage/prepared_query/read_query.hpp"
#include "storage/session/read_session.hpp"
#include "storage/tables.hpp"

namespace troupe::actors {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

result<void> permit_kv(const m::KvWrite& write, const caller& who) {
  const auto& key = write.entry().key();
  const bool is_tree = write.verb() == m::KvWrite::DELETE_TREE;
  if (is_tree ? who.may.allow_under(resource::key, key, access::write)
              : who.may.allow(resource::key, key, access::write))
    return {};
  return denied(who, resource::key, key, access::write);
}

// A failed read must not pass for a missing row.
template <class Decide>
result<void> with_state(const asking& who, Decide decide) {
  const auto* state = who.facts.state();
  if (state == nullptr)
    return failure{errc::unavailable, "only a server can authorize this request"};
  const auto txn = storage::read_transaction::open(*state);
  if (!txn)
    return txn.error();
  auto decision = decide(*txn);
  if (const auto& failed = txn->failed())
    return *failed;
  return decision;
}

result<void> permit_catalog(const m::Command& command, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) -> result<void> {
    router::catalog_permissions catalog(who.by, txn);
    if (command.has_register_())
      return catalog.permit(command.register_());
    if (command.has_deregister())
      return catalog.permit(command.deregister());
    for (const auto& each : command.registrations().requests()) {
      if (auto allowed = catalog.permit(each); !allowed)
        return allowed;
    }
    return {};
  });
}

result<void> permit_new_session(const std::string& node, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    auto allowed = authorize(who.by, resource::session, node, access::write);
    const auto stored = txn.get<storage::node_table>(storage::node_table::key(node));
    if (!allowed || !stored || stored->node() == node)
      return allowed;
    return authorize(who.by, resource::session, stored->node(), access::write);
  });
}

result<void> permit_session(const std::string& id, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    const auto stored = storage::find_session(txn, id);
    return stored ? authorize(who.by, resource::session, stored->node(), access::write)
                  : result<void>();
  });
}

// A query without a name is protected by its ID alone. A template without one matches every name.
result<void> permit_query(const m::PreparedQuery& query, const caller& who) {
  if (query.name().empty() && !storage::is_template(query))
    return {};
  return authorize_name_write(who, resource::query, query.name());
}

result<void> permit_stored_query(const std::string& id, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    const auto stored = storage::find_query_by_id(txn, id);
    return stored ? permit_query(*stored, who.by) : result<void>();
  });
}

// These commands are not validated, and a CA root of the caller's choice would make it a server.
result<void> permit_internal(const m::RequestContext& context, const caller& who) {
  if (context.token_only() || (!context.this_node() && !context.other_node().server()))
    return failure{errc::forbidden, "Permission denied: only servers may propose this command"};
  return authorize(who, resource::acl, {}, access::write);
}

result<void> permit_entry(const std::string& kind, const std::string& name, const caller& who) {
  const auto guard = guard_of_entry(kind, name);
  return authorize_name_write(who, guard.of, guard.name);
}

// Whoever leads others to a service must be able to see it.
result<void> permit_entry(const m::ConfigEntry& entry, const caller& who) {
  if (auto own =
          permit_entry(m::config_entries::kind_of(entry), m::config_entries::name_of(entry), who);
      !own)
    return own;
  for (const auto& service : m::config_entries::services_behind(entry.service_resolver())) {
    if (auto other = authorize(who, resource::service, service, access::read); !other)
      return other;
  }
  return {};
}

result<void> permit_acl(const m::AclWrite& write, const asking& who) {
  if (auto allowed = authorize(who.by, resource::acl, {}, access::write); !allowed)
    return allowed;
  if (write.has_token_delete() && write.token_delete() == who.by.accessor)
    return failure{errc::failed, "Deletion of the request's authorization token is not permitted"};
  return {};
}

// Only an operator replaces a source. The first one is recorded by a replicator of this datacenter,
// or by the source's own if that pushes keys here.
result<void> permit_replication_source(const m::Propose& request, const caller& who) {
  const auto& set = request.command().replication_source();
  const auto& peer = request.context().other_node();
  if (!set.replace() && peer.server() && peer.datacenter() == set.source().datacenter())
    return authorize(who, resource::key, set.prefix(), access::write);
  return authorize(who, resource::operator_, {}, access::write);
}

}  // namespace

result<void> rule<m::SessionRenew>::permit(const m::SessionRenew& request, const asking& who) {
  return permit_session(request.id(), who);
}

// In the pool an event has a longer name.
result<void> rule<m::FireUserEvent>::permit(const m::FireUserEvent& request, const asking& who) {
  std::string_view name = request.name();
  if (name.starts_with(m::event_pool_prefix))
    name.remove_prefix(m::event_pool_prefix.size());
  if (who.by.may.allow(resource::event, name, access::write))
    return {};
  return failure{errc::forbidden, "Permission denied"};
}

// A list shows what may be seen.
result<void> rule<m::ConfigEntriesQuery>::permit(const m::ConfigEntriesQuery& request,
                                                 const asking& who) {
  if (request.name().empty())
    return {};
  const auto guard = guard_of_entry(request.kind(), request.name());
  return authorize(who.by, guard.of, guard.name, access::read);
}

result<void> rule<m::AclTokenGet>::permit(const m::AclTokenGet& request, const asking& who) {
  if (is_for_everybody(request))
    return {};
  return authorize(who.by, resource::acl, {}, access::read);
}

result<void> rule<m::Propose>::permit(const m::Propose& request, const asking& who) {
  const auto& command = request.command();
  switch (command.kind_case()) {
    case m::Command::kKv:
      return permit_kv(command.kv(), who.by);
    case m::Command::kRegister:
    case m::Command::kRegistrations:
    case m::Command::kDeregister:
      return permit_catalog(command, who);
    case m::Command::kSessionCreate:
      return permit_new_session(command.session_create().session().node(), who);
    case m::Command::kSessionDestroy:
      return permit_session(command.session_destroy().id(), who);
    case m::Command::kQuerySet: {
      const auto& query = command.query_set().query();
      if (auto before = permit_stored_query(query.id(), who); !before)
        return before;
      return permit_query(query, who.by);
    }
    case m::Command::kQueryDelete:
      return permit_stored_query(command.query_delete().id(), who);
    case m::Command::kAcl:
      return permit_acl(command.acl(), who);
    case m::Command::kConfigEntrySet:
      return permit_entry(command.config_entry_set().entry(), who.by);
    case m::Command::kConfigEntryDelete:
      return permit_entry(command.config_entry_delete().kind(),
                          command.config_entry_delete().name(), who.by);
    case m::Command::kVirtualIps:
      return authorize(who.by, resource::mesh, {}, access::write);
    case m::Command::kRestore:
    case m::Command::kNodeTrust:
      return authorize(who.by, resource::acl, {}, access::write);
    case m::Command::kTxn:  // each operation is judged: refuse_forbidden()
      return {};
    case m::Command::kReplicationSource:
      return permit_replication_source(request, who.by);
    case m::Command::kAutopilot:
      return authorize(who.by, resource::operator_, {}, access::write);
    default:
      return permit_internal(request.context(), who.by);
  }
}

namespace router {

namespace {

using txn_ops = google::protobuf::RepeatedPtrField<m::TxnOp>;

// Plain reads need nothing here: their results are filtered. A check-* verb also reveals the key
// through its error.
result<void> permit_kv_op(const m::TxnOp& op, const caller& who) {
  const auto& key = op.kv().key();
  const auto& verb = op.kv().verb();
  if (verb.starts_with("get"))
    return {};
  if (verb != "delete-tree")
    return authorize(who, resource::key, key, m::only_reads(op) ? access::read : access::write);
  if (who.may.allow_under(resource::key, key, access::write))
    return {};
  return denied(who, resource::key, key, access::write);
}

// Adds an error for each denied operation.
result<void> find_denied_ops(const txn_ops& ops, const asking& who, m::TxnOutcome& outcome) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    catalog_permissions catalog(who.by, txn);
    for (int i = 0; i < ops.size(); ++i) {
      const auto& op = ops[i];
      if (!op.has_kv() && m::only_reads(op))
        continue;
      const auto allowed = op.has_kv() ? permit_kv_op(op, who.by) : catalog.permit(op);
      if (allowed)
        continue;
      auto& error = *outcome.add_errors();
      error.set_op_index(i);
      error.set_what(messages::text_of(allowed.error()));
    }
    return result<void>();
  });
}

// An agent that may not read its rows has no other way to learn that it can stop retrying.
bool is_finished_removal(const m::Propose& request, const asking& who) {
  const auto& context = request.context();
  if (!request.command().has_deregister() || (!context.this_node() && !context.has_other_node()))
    return false;
  const auto& removal = request.command().deregister();
  // With node:write it is proposed, to follow a registration that may still be in the log.
  if (who.by.may.may(resource::node, removal.node(), access::write))
    return false;
  bool is_finished = false;
  const auto read = with_state(who, [&](const storage::read_transaction& txn) {
    is_finished = catalog_permissions(who.by, txn).removes_nothing(removal);
    return result<void>();
  });
  return read && is_finished;
}

bool may_read_result(const caller& who, const m::TxnResult& row) {
  const auto reads = [&](resource of, const std::string& name) {
    return who.may.allow(of, name, access::read);
  };
  if (row.has_kv())
    return reads(resource::key, row.kv().key());
  if (row.has_node())
    return reads(resource::node, row.node().node());
  if (row.has_service())
    return reads(resource::service, row.service().service());
  return row.check().service_id().empty() ? reads(resource::node, row.check().node())
                                          : reads(resource::service, row.check().service_name());
}

}  // namespace

settled<m::Propose> refuse_forbidden(const m::Propose& request, const asking& who) {
  m::CommandResult answer;
  if (request.command().has_txn()) {
    if (auto read = find_denied_ops(request.command().txn().ops(), who, *answer.mutable_txn());
        !read)
      return read.error();
    if (!answer.txn().errors().empty())
      return answer;
  }
  if (is_finished_removal(request, who)) {
    answer.set_done(true);
    return answer;
  }
  if (auto allowed = rule<m::Propose>::permit(request, who); !allowed)
    return allowed.error();
  return std::nullopt;
}

settled<m::TxnRead> refuse_forbidden(const m::TxnRead& request, const asking& who) {
  m::TxnReadReply answer;
  if (auto read = find_denied_ops(request.ops(), who, *answer.mutable_outcome()); !read)
    return read.error();
  if (answer.outcome().errors().empty())
    return std::nullopt;
  return answer;
}

void filter_txn_results(const caller& who, m::TxnOutcome& outcome) {
  auto& rows = *outcome.mutable_results();
  rows.erase(std::remove_if(rows.begin(), rows.end(),
                            [&](const auto& row) { return !may_read_result(who, row); }),
             rows.end());
}

}  // namespace router

}  // namespace troupe::actors
