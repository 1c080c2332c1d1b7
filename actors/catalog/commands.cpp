#include "actors/catalog/commands.hpp"

#include <algorithm>
#include <string>

#include "actors/catalog/catalog_permissions.hpp"
#include "actors/catalog/write_validation.hpp"
#include "actors/rpc/router/settling.hpp"
#include "actors/rpc/stored_rows.hpp"

namespace troupe::actors {

namespace {

// Bounds the work of authorizing one command. Agents send at most half as many.
constexpr int registrations_max = 128;

}  // namespace

m::result<void> command_rule<m::RegisterRequest>::validate(m::RegisterRequest& command,
                                                           const router::settling& here) {
  auto valid = router::validate_register(command, here.datacenter);
  return valid && here.prepare_registration ? here.prepare_registration(command) : valid;
}

m::result<void> command_rule<m::RegisterRequest>::permit(const m::RegisterRequest& command,
                                                         const m::RequestContext& context,
                                                         const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) -> m::result<void> {
    router::catalog_permissions catalog(who.by, txn);
    // An instance may outlive its token. Its node could remove it anyway.
    if (context.other_node().name() == command.node() && !context.token_only() &&
        catalog.only_fails_instances(command))
      return {};
    return catalog.permit(command);
  });
}

agent_scope command_rule<m::RegisterRequest>::scope(const m::RegisterRequest& command,
                                                    const m::OtherNode& agent) {
  return command.node() == agent.name() ? agent_scope::own_node : agent_scope::token;
}

m::result<void> command_rule<m::Registrations>::validate(m::Registrations& command,
                                                         const router::settling& here) {
  if (command.requests().empty())
    return invalid_write("the write request has no command");
  if (command.requests_size() > registrations_max)
    return invalid_write("more than " + std::to_string(registrations_max) +
                         " registrations in one command");
  for (auto& each : *command.mutable_requests()) {
    if (auto valid = command_rule<m::RegisterRequest>::validate(each, here); !valid)
      return valid;
  }
  return {};
}

m::result<void> command_rule<m::Registrations>::permit(const m::Registrations& command,
                                                       const m::RequestContext& /*context*/,
                                                       const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) -> m::result<void> {
    router::catalog_permissions catalog(who.by, txn);
    for (const auto& each : command.requests()) {
      if (auto allowed = catalog.permit(each); !allowed)
        return allowed;
    }
    return {};
  });
}

agent_scope command_rule<m::Registrations>::scope(const m::Registrations& command,
                                                  const m::OtherNode& agent) {
  const auto is_own = [&](const auto& each) { return each.node() == agent.name(); };
  return std::ranges::all_of(command.requests(), is_own) ? agent_scope::own_node
                                                         : agent_scope::token;
}

m::result<void> command_rule<m::DeregisterRequest>::validate(m::DeregisterRequest& command,
                                                             const router::settling& here) {
  return router::validate_deregister(command, here.datacenter);
}

m::result<void> command_rule<m::DeregisterRequest>::permit(const m::DeregisterRequest& command,
                                                           const m::RequestContext& /*context*/,
                                                           const asking& who) {
  return with_state(who, [&](const storage::read_transaction& txn) {
    return router::catalog_permissions(who.by, txn).permit(command);
  });
}

agent_scope command_rule<m::DeregisterRequest>::scope(const m::DeregisterRequest& command,
                                                      const m::OtherNode& agent) {
  return command.node() == agent.name() ? agent_scope::own_node : agent_scope::token;
}

early_response<m::CommandResult> command_rule<m::DeregisterRequest>::refuse(
    const m::DeregisterRequest& command, const m::RequestContext& context, const asking& who) {
  if (!context.this_node() && !context.has_other_node())
    return std::nullopt;
  // With node:write it is proposed, to follow a registration that may still be in the log.
  if (who.by.may.may(resource::node, command.node(), access::write))
    return std::nullopt;
  m::CommandResult finished;
  const auto read = with_state(who, [&](const storage::read_transaction& txn) {
    finished.set_done(router::catalog_permissions(who.by, txn).removes_nothing(command));
    return m::result<void>();
  });
  if (!read || !finished.done())
    return std::nullopt;
  return finished;
}

m::result<void> command_rule<m::AssignVirtualIps>::validate(m::AssignVirtualIps& command,
                                                            const router::settling& /*here*/) {
  return router::validate_virtual_ips(command);
}

}  // namespace troupe::actors
