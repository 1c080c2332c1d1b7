// The writes of transactions: validation, permissions and routing.
#pragma once

#include "actors/rpc/writes.hpp"

namespace troupe::actors {

// Adds an error for each denied operation.
m::result<void> find_denied_ops(const google::protobuf::RepeatedPtrField<m::TxnOp>& ops,
                                const asking& who, m::TxnOutcome& outcome);

template <>
struct command_rule<m::Txn> : not_validated {
  static m::result<void> permit(const m::Txn& command, const m::RequestContext& context,
                                const asking& who);
  // Both report every failed operation at once.
  static early_response<m::CommandResult> settle(m::Txn& command, const router::settling& here);
  static early_response<m::CommandResult> refuse(const m::Txn& command,
                                                 const m::RequestContext& context,
                                                 const asking& who);
  // Removes the results that the caller may not read.
  static bool route(m::Propose& request, router::router_state& router);
};

}  // namespace troupe::actors
