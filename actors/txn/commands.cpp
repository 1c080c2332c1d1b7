#include "actors/txn/commands.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "actors/catalog/catalog_permissions.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "actors/session/interface.hpp"
#include "actors/txn/txn_validation.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"
#include "messages/txn/txn_verbs.hpp"

namespace troupe::actors {

namespace {

// Plain reads need nothing here: their results are filtered. A check-* verb also reveals the key
// through its error.
m::result<void> permit_kv_op(const m::TxnOp& op, const caller& who) {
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

bool may_read_result(const caller& who, const m::TxnResult& row) {
  const auto allows = [&](resource of, const std::string& name) {
    return who.may.allow(of, name, access::read);
  };
  if (row.has_kv())
    return allows(resource::key, row.kv().key());
  if (row.has_node())
    return allows(resource::node, row.node().node());
  if (row.has_service())
    return allows(resource::service, row.service().service());
  return row.check().service_id().empty() ? allows(resource::node, row.check().node())
                                          : allows(resource::service, row.check().service_name());
}

void filter_txn_results(const caller& who, m::TxnOutcome& outcome) {
  auto& rows = *outcome.mutable_results();
  rows.erase(std::remove_if(rows.begin(), rows.end(),
                            [&](const auto& row) { return !may_read_result(who, row); }),
             rows.end());
}

}  // namespace

m::result<void> find_denied_ops(const google::protobuf::RepeatedPtrField<m::TxnOp>& ops,
                                const asking& who, m::TxnOutcome& outcome) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    router::catalog_permissions catalog(who.by, txn);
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
      error.set_reason(static_cast<std::uint32_t>(m::effective_reason(allowed.error())));
    }
    return m::result<void>();
  });
}

m::result<void> command_rule<m::Txn>::permit(const m::Txn& /*command*/,
                                             const m::RequestContext& /*context*/,
                                             const asking& /*who*/) {
  return {};  // refuse() has judged each operation
}

early_response<m::CommandResult> command_rule<m::Txn>::settle(m::Txn& command,
                                                              const router::settling& here) {
  m::CommandResult report;
  *report.mutable_txn() = router::vet_txn(*command.mutable_ops(), here.datacenter);
  if (report.txn().errors().empty())
    return std::nullopt;
  return report;
}

early_response<m::CommandResult> command_rule<m::Txn>::refuse(const m::Txn& command,
                                                              const m::RequestContext& /*context*/,
                                                              const asking& who) {
  m::CommandResult report;
  if (auto read = find_denied_ops(command.ops(), who, *report.mutable_txn()); !read)
    return read.error();
  if (report.txn().errors().empty())
    return std::nullopt;
  return report;
}

bool command_rule<m::Txn>::route(m::Propose& request, router::router_state& router) {
  if (!router.own_node().access) {
    router.delegate(router.handler<answerer::session_keeper>(), std::move(request));
    return true;
  }
  const auto who = router.own_node().access->find(request.context());
  if (!who) {
    router.fail(who.error());
    return true;
  }
  auto response = router.make_response_promise<m::CommandResult>();
  router.request(router.handler<answerer::session_keeper>(), caf::infinite, std::move(request))
      .then(
          [response, by = *who](m::CommandResult& outcome) mutable {
            filter_txn_results(*by, *outcome.mutable_txn());
            response.deliver(std::move(outcome));
          },
          [response](const caf::error& why) mutable { response.deliver(why); });
  return true;
}

}  // namespace troupe::actors
