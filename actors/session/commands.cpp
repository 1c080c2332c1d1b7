#include "actors/session/commands.hpp"

#include <string>
#include <utility>

#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "actors/session/interface.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/session/read_session.hpp"

namespace troupe::actors {

m::result<void> permit_session(const std::string& id, const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    const auto stored = storage::find_session(txn, id);
    return stored ? authorize(who.by, resource::session, stored->node(), access::write)
                  : m::result<void>();
  });
}

m::result<void> command_rule<m::SessionCreate>::validate(m::SessionCreate& command,
                                                         const router::settling& /*here*/) {
  // Its time to live is the session_keeper's to judge, which knows the shortest one allowed.
  const auto& session = command.session();
  if (session.node().empty())
    return invalid_write("Must provide Node");
  const auto& behavior = session.behavior();
  if (!behavior.empty() && behavior != "release" && behavior != "delete")
    return invalid_write("Invalid Behavior setting '" + behavior + "'");
  return {};
}

m::result<void> command_rule<m::SessionCreate>::permit(const m::SessionCreate& command,
                                                       const m::RequestContext& /*context*/,
                                                       const asking& who) {
  const auto& node = command.session().node();
  return with_state(who, [&](const storage::read_transaction& txn) {
    auto allowed = authorize(who.by, resource::session, node, access::write);
    const auto stored = txn.get<storage::node_table>(storage::node_table::key(node));
    if (!allowed || !stored || stored->node() == node)
      return allowed;
    return authorize(who.by, resource::session, stored->node(), access::write);
  });
}

bool command_rule<m::SessionCreate>::route(m::Propose& request, router::router_state& router) {
  router.delegate(router.handler<answerer::session_keeper>(), std::move(request));
  return true;
}

m::result<void> command_rule<m::SessionDestroy>::validate(m::SessionDestroy& command,
                                                          const router::settling& /*here*/) {
  if (command.id().empty())
    return invalid_write("Must provide ID");
  return {};
}

m::result<void> command_rule<m::SessionDestroy>::permit(const m::SessionDestroy& command,
                                                        const m::RequestContext& /*context*/,
                                                        const asking& who) {
  return permit_session(command.id(), who);
}

bool command_rule<m::SessionDestroy>::route(m::Propose& request, router::router_state& router) {
  router.delegate(router.handler<answerer::session_keeper>(), std::move(request));
  return true;
}

}  // namespace troupe::actors
