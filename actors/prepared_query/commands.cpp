#include "actors/prepared_query/commands.hpp"

#include <string>

#include "actors/authorization/authorize_writes.hpp"
#include "actors/prepared_query/query_validation.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "storage/prepared_query/read_query.hpp"

namespace troupe::actors {

namespace {

// A query without a name is protected by its ID alone. A template without one matches every name.
m::result<void> permit_query(const m::PreparedQuery& query, const caller& who) {
  if (query.name().empty() && !storage::is_template(query))
    return {};
  return authorize_name_write(who, resource::query, query.name());
}

m::result<void> permit_stored_query(const std::string& id, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    const auto stored = storage::find_query_by_id(txn, id);
    return stored ? permit_query(*stored, who.by) : m::result<void>();
  });
}

}  // namespace

m::result<void> command_rule<m::PreparedQuerySet>::validate(m::PreparedQuerySet& command,
                                                            const router::settling& here) {
  if (here.new_id && command.create() && command.query().id().empty())
    command.mutable_query()->set_id(here.new_id());
  return router::validate_query(command);
}

m::result<void> command_rule<m::PreparedQuerySet>::permit(const m::PreparedQuerySet& command,
                                                          const m::RequestContext& /*context*/,
                                                          const asking& who) {
  if (auto before = permit_stored_query(command.query().id(), who); !before)
    return before;
  return permit_query(command.query(), who.by);
}

m::result<void> command_rule<m::PreparedQueryDelete>::validate(m::PreparedQueryDelete& command,
                                                               const router::settling& /*here*/) {
  return router::validate_query_id(command.id());
}

m::result<void> command_rule<m::PreparedQueryDelete>::permit(const m::PreparedQueryDelete& command,
                                                             const m::RequestContext& /*context*/,
                                                             const asking& who) {
  return permit_stored_query(command.id(), who);
}

}  // namespace troupe::actors
