#include "actors/kv_shard/commands.hpp"

#include <string>
#include <utility>

#include "actors/rpc/router/router_actor.hpp"
#include "messages/command.pb.h"
#include "messages/limit_reached.hpp"
#include "messages/limits/kv.hpp"

namespace troupe::actors {

m::result<void> command_rule<m::KvWrite>::validate(m::KvWrite& command,
                                                   const router::settling& /*here*/) {
  if (command.entry().key().empty() && command.verb() != m::KvWrite::DELETE_TREE)
    return invalid_write("Must provide key");
  if (command.entry().key().size() > messages::limits::kv_key_bytes_max) {
    messages::limit_reached<"kv_key_bytes_max">();
    return invalid_write("invalid key name, longer than " +
                         std::to_string(messages::limits::kv_key_bytes_max) + " bytes");
  }
  return {};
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
  router.delegate(router.needs().session_keeper, std::move(request));
  return true;
}

}  // namespace troupe::actors
