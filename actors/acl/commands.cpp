#include "actors/acl/commands.hpp"

#include <string>

#include "actors/acl/acl_validation.hpp"
#include "actors/acl/auth_method_writes.hpp"
#include "actors/acl/binding_rule_validation.hpp"
#include "actors/acl/template_links.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/stored_rows.hpp"
#include "messages/command.pb.h"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/tables.hpp"

namespace troupe::actors {

namespace {

bool is_for_all_datacenters(const messages::AclWrite& write, access_control& facts) {
  switch (write.kind_case()) {
    case messages::AclWrite::kBootstrap:
    case messages::AclWrite::kPolicySet:
    case messages::AclWrite::kPolicyDelete:
    case messages::AclWrite::kRoleSet:
    case messages::AclWrite::kRoleDelete:
      return true;
    case messages::AclWrite::kTokenSet: {
      const auto& set = write.token_set();
      if (!set.clone_of().empty())
        return !facts.is_local_token(set.clone_of());
      return set.create() ? !set.token().local() : !facts.is_local_token(set.token().accessor_id());
    }
    case messages::AclWrite::kTokenDelete:
      return !facts.is_local_token(write.token_delete());
    default:
      return false;
  }
}

// An update may repeat the auth method of a token, and omit its expiration time. Apply reports a
// missing row.
m::result<void> complete_token_update(m::AclToken& token, const access_control& rules) {
  const auto found = read_state(
      rules, [&](const auto& txn) { return storage::find_acl_token(txn, token.accessor_id()); });
  if (!found)
    return found.error();
  const auto& stored = *found;
  if (!stored)
    return {};
  if (!token.auth_method().empty() && stored->auth_method() != token.auth_method())
    return m::failure{m::errc::failed, "Cannot change AuthMethod of " + token.accessor_id()};
  if (token.expiration_time() == 0)
    token.set_expiration_time_utc_offset(stored->expiration_time_utc_offset());
  return {};
}

// An update may omit the auth method of a binding rule.
m::result<void> check_against_state(m::AclWrite& write, const access_control& rules) {
  if (write.has_token_set() || write.has_role_set()) {
    const auto linked = read_state(
        rules, [&](const auto& txn) { return router::check_template_links(write, txn); });
    if (!linked || !*linked)
      return linked ? linked->error() : linked.error();
  }
  if (write.has_token_set() && !write.token_set().create())
    return complete_token_update(*write.mutable_token_set()->mutable_token(), rules);
  if (!write.has_binding_rule_set())
    return {};
  auto& rule = *write.mutable_binding_rule_set()->mutable_rule();
  if (rule.auth_method().empty()) {
    const auto method = read_state(rules, [&](const auto& txn) {
      using table = storage::acl_binding_rule_table;
      const auto stored = txn.template get<table>(table::key(rule.id()));
      return stored ? stored->auth_method() : std::string();
    });
    if (!method)
      return method.error();
    rule.set_auth_method(*method);
  }
  return router::validate_binding_rule(rule, rules);
}

}  // namespace

m::result<bool> is_local_secret(const access_control& rules, const std::string& secret) {
  return read_state(rules, [&](const auto& txn) {
    const auto token = storage::find_acl_token_by_secret(txn, secret);
    return token && token->local();
  });
}

m::result<void> command_rule<m::AclWrite>::validate(m::AclWrite& command,
                                                    const router::settling& here) {
  if (command.has_bootstrap() && here.bootstrap_reset)
    command.mutable_bootstrap()->set_reset_index(here.bootstrap_reset());
  if (!here.new_id || !here.unix_now_ns)
    return {};
  return router::settle_acl(command, here.new_id, here.unix_now_ns());
}

m::result<void> command_rule<m::AclWrite>::permit(const m::AclWrite& command,
                                                  const m::RequestContext& /*context*/,
                                                  const asking& who) {
  if (auto allowed = authorize(who.by, resource::acl, {}, access::write); !allowed)
    return allowed;
  if (command.has_token_delete() && command.token_delete() == who.by.accessor)
    return m::failure{m::errc::failed,
                      "Deletion of the request's authorization token is not permitted"};
  return {};
}

bool command_rule<m::AclWrite>::is_public(const m::AclWrite& command) {
  return command.has_bootstrap() || command.kind_case() == m::AclWrite::kLogout;
}

bool command_rule<m::AclWrite>::is_for_the_primary(const m::AclWrite& command,
                                                   const router::router_state& router) {
  const auto& given = router.needs();
  // Only the leader is certain to know a local token that a login has just created.
  if (command.has_logout()) {
    if (!given.resolution.tokens || !router.own_node().leads->leads())
      return false;
    const auto is_local = is_local_secret(*router.own_node().access, command.logout());
    return is_local && !*is_local;  // a secret that may be local stays in this datacenter
  }
  return router.own_node().access && is_for_all_datacenters(command, *router.own_node().access);
}

bool command_rule<m::AclWrite>::route(m::Propose& request, router::router_state& router) {
  auto& write = *request.mutable_command()->mutable_acl();
  if (write.has_auth_method_set() || write.has_auth_method_delete())
    return router::route_auth_method_write(request, router);
  if (!router.own_node().access || router.own_node().access->state() == nullptr)
    return false;
  auto valid = check_against_state(write, *router.own_node().access);
  valid = valid ? router::check_templates_replicate(write, router.needs().others) : valid;
  if (!valid)
    router.fail(valid.error());
  return !valid;
}

m::result<void> command_rule<m::NodeTrustUpdate>::validate(m::NodeTrustUpdate& command,
                                                           const router::settling& here) {
  if (here.unix_now_ns)
    command.set_now_ns(here.unix_now_ns());
  return {};
}

}  // namespace troupe::actors
