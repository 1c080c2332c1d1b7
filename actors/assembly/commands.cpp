// Dispatches each write to its feature's command_rule.
#include "actors/acl/commands.hpp"

#include <variant>

#include "actors/catalog/commands.hpp"
#include "actors/cluster/commands.hpp"
#include "actors/config_entry/commands.hpp"
#include "actors/kv_shard/commands.hpp"
#include "actors/mesh/ca/commands.hpp"
#include "actors/mesh/intention/commands.hpp"
#include "actors/peering/commands.hpp"
#include "actors/prepared_query/commands.hpp"
#include "actors/replication/commands.hpp"
#include "actors/rpc/request_types.hpp"
#include "actors/session/commands.hpp"
#include "actors/txn/commands.hpp"
#include "messages/catalog/tag_limit.hpp"
#include "messages/command_visitor.hpp"
#include "messages/kv/kv_change.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"
#include "messages/limits/http.hpp"
#include "messages/readable.hpp"
#include "storage/command_policy.hpp"

namespace troupe::actors {

template <>
struct command_rule<std::monostate> : for_servers_only {
  static m::result<void> validate(std::monostate /*none*/, const router::settling& /*here*/) {
    return invalid_write("the write request has no command");
  }
};

m::result<void> validate_write(m::Command& command, const router::settling& here) {
  return visit_kind(command, [&]<class Payload>(Payload& payload) {
    return command_rule<Payload>::validate(payload, here);
  });
}

m::result<void> rule<m::Propose>::permit(const m::Propose& request, const asking& who) {
  return visit_kind(request.command(), [&]<class Payload>(const Payload& payload) {
    return command_rule<Payload>::permit(payload, request.context(), who);
  });
}

bool rule<m::Propose>::is_rate_limited(const m::Propose& request) {
  return !request.command().has_restore() || request.command().restore().has_begin();
}

// Validation comes before authorization, and a small config entry may hold many regular
// expressions. Keys and the rows of a restore are bytes, which nothing looks into.
bool rule<m::Propose>::settles_slowly(const m::Propose& request) {
  const auto& command = request.command();
  if (request.context().this_node() || command.has_kv() || command.has_restore())
    return false;
  if (command.acl().has_bootstrap())  // reads and deletes the reset file
    return true;
  // Even a short regular expression can take long to compile.
  const auto& entry = command.config_entry_set().entry();
  const bool has_no_pattern =
      entry.has_mesh() || entry.has_exported_services() ||
      (entry.has_service_defaults() && entry.service_defaults().envoy_extensions().empty()) ||
      (entry.has_proxy_defaults() && entry.proxy_defaults().envoy_extensions().empty()) ||
      (entry.has_service_resolver() && entry.service_resolver().subsets().empty());
  return (command.has_config_entry_set() && !has_no_pattern) ||
         command.ByteSizeLong() > m::limits::io_thread_bytes_max;
}

bool rule<m::Propose>::is_public(const m::Propose& request) {
  return visit_kind(request.command(), [&]<class Payload>(const Payload& payload) -> bool {
    if constexpr (requires { &command_rule<Payload>::is_public; })
      return command_rule<Payload>::is_public(payload);
    else
      return false;
  });
}

agent_scope rule<m::Propose>::scope(const m::Propose& request, const m::OtherNode& agent) {
  return visit_kind(request.command(), [&]<class Payload>(const Payload& payload) -> agent_scope {
    if constexpr (requires { &command_rule<Payload>::scope; })
      return command_rule<Payload>::scope(payload, agent);
    else
      return agent_scope::token;
  });
}

// What a node does of its own accord is about its own datacenter.
void rule<m::Propose>::redirect(m::Propose& request, const router::router_state& router) {
  const auto& primary = router.needs().primary_datacenter;
  const auto& context = request.context();
  if (router.is_client() || primary.empty() || router.is_elsewhere(context) ||
      context.this_node() || context.has_other_node())
    return;
  visit_kind(request.command(), [&]<class Payload>(const Payload& payload) {
    if constexpr (requires { &command_rule<Payload>::is_for_the_primary; }) {
      if (command_rule<Payload>::is_for_the_primary(payload, router)) {
        request.mutable_context()->set_datacenter(primary);
        if (primary != router.own_node().datacenter)
          request.set_origin_datacenter(router.own_node().datacenter);
      }
    }
  });
}

namespace {

// Raft would refuse it too, but only after it had been forwarded and validated.
m::result<void> check_fits_log_entry(const m::Command& command) {
  if (command.ByteSizeLong() <= m::limits::log_entry_bytes_max)
    return {};
  m::limit_reached<"log_entry_bytes_max">();
  return m::failure{m::errc::too_large, "the command exceeds the maximum Raft log entry size"};
}

// An agent applies the limit to new registrations. What it has from its configuration or from an
// earlier release must keep syncing, or the service's health would go stale.
m::result<void> check_registered_tags(const m::Propose& request) {
  if (request.context().this_node() || request.context().has_other_node())
    return {};
  for (const auto& each : request.command().registrations().requests()) {
    if (auto fits = m::check_tag_count(each.service()); !fits)
      return fits;
  }
  const auto& command = request.command();
  return m::check_tag_count(
      (command.has_register_() ? command.register_() : command.newer_register()).service());
}

// Only this server says who has written. A server itself writes keys only to replicate them.
void reset_author(m::Propose& request) {
  request.clear_author();
  request.mutable_command()->clear_author();
  const auto& context = request.context();
  if (request.command().has_kv() && (context.this_node() || context.other_node().server()))
    request.mutable_author()->set_cause(std::string(m::kv_change_kinds::replication));
}

}  // namespace

// Another node could only say that it is malformed.
messages::result<void> rule<m::Propose>::check_encodable(const m::Propose& request) {
  if (request.command().has_kv())  // keys and values are bytes
    return {};
  if (auto fits = check_fits_log_entry(request.command()); !fits)
    return fits;
  if (const auto bytes = messages::to_readable_bytes(request.command()); !bytes)
    return bytes.error();
  return {};
}

early_response<m::CommandResult> rule<m::Propose>::settle(m::Propose& request,
                                                          const router::settling& here) {
  reset_author(request);
  if (auto fits = check_fits_log_entry(request.command()); !fits)
    return fits.error();
  if (auto valid = validate_write(*request.mutable_command(), here); !valid)
    return valid.error();
  if (auto fits = check_registered_tags(request); !fits)
    return fits.error();
  if (auto encodable = check_encodable(request); !encodable)
    return encodable.error();
  return visit_kind(*request.mutable_command(),
                    [&]<class Payload>(Payload& payload) -> early_response<m::CommandResult> {
                      if constexpr (requires { &command_rule<Payload>::settle; })
                        return command_rule<Payload>::settle(payload, here);
                      else
                        return std::nullopt;
                    });
}

early_response<m::CommandResult> rule<m::Propose>::refuse(const m::Propose& request,
                                                          const asking& who) {
  return visit_kind(request.command(),
                    [&]<class Payload>(const Payload& payload) -> early_response<m::CommandResult> {
                      if constexpr (requires { &command_rule<Payload>::refuse; })
                        return command_rule<Payload>::refuse(payload, request.context(), who);
                      else
                        return std::nullopt;
                    });
}

void rule<m::Propose>::on_authorized(m::Propose& request, const caller& who) {
  if (!who.accessor.empty() && storage::has_author(request.command()))
    request.mutable_author()->set_accessor_id(who.accessor);
}

bool rule<m::Propose>::route(m::Propose& request, router::router_state& router) {
  return visit_kind(request.command(), [&]<class Payload>(const Payload& /*payload*/) -> bool {
    if constexpr (requires { &command_rule<Payload>::route; })
      return command_rule<Payload>::route(request, router);
    else
      return false;
  });
}

template void add_request_types<write_requests>(request_types& all);

}  // namespace troupe::actors
