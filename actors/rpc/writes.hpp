// The request that carries every write, and what a feature declares for each payload of Command, in
// its commands.hpp. Without a command_rule, or without its validate() or permit(),
// assembly/commands.cpp does not compile. README.md lists the optional members.
//
//   // Refuses what needs no look at the state, and fills in defaults.
//   static m::result<void> validate(Payload&, const router::settling& here);
//   static m::result<void> permit(const Payload&, const m::RequestContext&, const asking& who);
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "actors/rpc/request_rule.hpp"
#include "messages/proposal.pb.h"

namespace troupe::actors {

template <>
struct rule<m::Propose> : answered<m::CommandResult, answerer::log, repeat::only_if_not_sent> {
  static m::result<void> permit(const m::Propose& request, const asking& who);
  static constexpr rate_class rate = rate_class::write;
  // A restore counts once, however many log entries it takes.
  static bool is_rate_limited(const m::Propose& request);
  static bool is_public(const m::Propose& request);
  static agent_scope scope(const m::Propose& request, const m::OtherNode& agent);
  static void redirect(m::Propose& request, const router::router_state& router);
  static m::result<void> check_encodable(const m::Propose& request);
  static bool settles_slowly(const m::Propose& request);
  static early_response<answer> settle(m::Propose& request, const router::settling& here);
  static early_response<answer> refuse(const m::Propose& request, const asking& who);
  static void on_authorized(m::Propose& request, const caller& who);
  static bool route(m::Propose& request, router::router_state& router);
};

using write_requests = request_list<m::Propose>;

template <class Payload>
struct command_rule;

inline m::failure invalid_write(std::string why) {
  return {m::errc::failed, std::move(why)};
}

// The state machine judges it.
struct not_validated {
  template <class Payload>
  static m::result<void> validate(Payload& /*command*/, const router::settling& /*here*/) {
    return {};
  }
};

template <resource of>
struct needs_write {
  template <class Payload>
  static m::result<void> permit(const Payload& /*command*/, const m::RequestContext& /*context*/,
                                const asking& who) {
    return authorize(who.by, of, {}, access::write);
  }
};

// These commands are not validated, and a CA root of the caller's choice would make it a server.
struct for_servers_only : not_validated {
  template <class Payload>
  static m::result<void> permit(const Payload& /*command*/, const m::RequestContext& context,
                                const asking& who) {
    if (context.token_only() || (!context.this_node() && !context.other_node().server()))
      return m::failure{m::errc::forbidden,
                        "Permission denied: only servers may propose this command"};
    return authorize(who.by, resource::acl, {}, access::write);
  }
};

// The validate() of the command's rule.
m::result<void> validate_write(m::Command& command, const router::settling& here);

}  // namespace troupe::actors
