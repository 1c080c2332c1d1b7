#include "actors/kv_shard/commands.hpp"

#include <string>
#include <utility>

#include "actors/rpc/router/router_actor.hpp"
#include "actors/session/interface.hpp"
#include "messages/command.pb.h"
#include "messages/kv/key_rules.hpp"

namespace troupe::actors {

m::result<void> command_rule<m::KvWrite>::validate(m::KvWrite& command,
                                                   const router::settling& /*here*/) {
  return m::check_kv_key(command.entry().key(), command.verb() == m::KvWrite::DELETE_TREE);
}

m::result<void> command_rule<m::KvWrite>::permit(const m::KvWrite& command,
                                                 const m::RequestContext& /*context*/,
                                                 const asking& who) {
  const auto& key = command.entry().key();
  const bool is_tree = command.verb() == m::KvWrite::DELETE_TREE;
  if (is_tree ? who.by.may.allow_under(resource::key, key, access::write)
              : who.by.may.allow(resource::key, key, access::write))
    return {};
  return denied(who.by, resource::key, key, access::write);
}

agent_scope command_rule<m::KvWrite>::scope(const m::KvWrite& /*command*/,
                                            const m::OtherNode& /*agent*/) {
  return agent_scope::tokenless;
}

bool command_rule<m::KvWrite>::route(m::Propose& request, router::router_state& router) {
  if (request.command().kv().verb() != m::KvWrite::LOCK)
    return false;
  router.delegate(router.handler<answerer::session_keeper>(), std::move(request));
  return true;
}

}  // namespace troupe::actors
