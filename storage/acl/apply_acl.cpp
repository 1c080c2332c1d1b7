// The commands of access control. What a text may be was decided before the log; here stands what
// depends on other policies, roles and tokens. Refusals are the whole texts that clients are told.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "messages/acl/built_in.hpp"
#include "messages/acl/own_templates.hpp"
#include "storage/acl/acl_copy.hpp"
#include "storage/acl/acl_rows.hpp"
#include "storage/acl/commands.hpp"
#include "storage/acl/read_acl.hpp"

namespace troupe::storage {

namespace acl = messages::acl;
using messages::AclLink;
using messages::AclPolicy;
using messages::AclRole;
using messages::AclToken;
using messages::AclWrite;
using messages::CommandResult;

namespace {

CommandResult missing() {
  CommandResult outcome;
  outcome.mutable_acl()->set_missing(true);
  return outcome;
}

// Links come by id or by name; kept is the id, each once. Why not; empty: all is well.
template <class Find, class FindNamed>
std::string resolve(google::protobuf::RepeatedPtrField<AclLink>& links, const char* what, Find find,
                    FindNamed find_named) {
  google::protobuf::RepeatedPtrField<AclLink> kept;
  for (const auto& link : links) {
    const auto target = link.id().empty() ? find_named(link.name()) : find(link.id());
    if (!target)
      return "No such ACL " + std::string(what) +
             (link.id().empty() ? " with name \"" + link.name() : " with ID \"" + link.id()) + "\"";
    const bool is_there = std::any_of(
        kept.begin(), kept.end(), [&](const AclLink& known) { return known.id() == target->id(); });
    if (!is_there)
      kept.Add()->set_id(target->id());
  }
  links.Swap(&kept);
  return {};
}

std::string resolve_policies(const transaction& txn,
                             google::protobuf::RepeatedPtrField<AclLink>& links) {
  return resolve(
      links, "policy", [&](const auto& id) { return find_acl_policy(txn, id); },
      [&](const auto& name) { return find_acl_policy_named(txn, name); });
}

std::string resolve_roles(const transaction& txn,
                          google::protobuf::RepeatedPtrField<AclLink>& links) {
  return resolve(
      links, "role", [&](const auto& id) { return find_acl_role(txn, id); },
      [&](const auto& name) { return find_acl_role_named(txn, name); });
}

// By ID, so that a link follows a renamed template, and never leads to another of its name.
template <class Holder>
std::string resolve_templates(const transaction& txn, Holder& holder) {
  for (auto& link : *holder.mutable_templated_policies()) {
    if (acl::is_built_in_template_name(link.template_name()))
      continue;
    const auto policy = find_acl_policy_named(txn, link.template_name());
    if (!policy)
      return "no such ACL templated policy with Name \"" + link.template_name() + "\"";
    link.set_policy_id(policy->id());
  }
  return {};
}

// -- tokens -------------------------------------------------------------------------

CommandResult put_token(apply_context& batch, const std::optional<AclToken>& before, AclToken row) {
  auto& txn = batch.txn();
  if (auto why = resolve_policies(txn, *row.mutable_policies()); !why.empty())
    return refused(std::move(why));
  if (auto why = resolve_roles(txn, *row.mutable_roles()); !why.empty())
    return refused(std::move(why));
  if (auto why = resolve_templates(txn, row); !why.empty())
    return refused(std::move(why));
  stamp(batch, before, row);
  store_acl_row(txn, row);
  touch_acl(batch, index_names::acl_tokens, before.has_value());
  auto outcome = done();
  *outcome.mutable_acl()->mutable_token() = *find_acl_token(txn, row.accessor_id());
  return outcome;
}

CommandResult create_token(apply_context& batch, AclToken row, const std::string& clone_of) {
  const auto& txn = batch.txn();
  if (txn.contains<acl_token_table>(acl_token_table::key(row.accessor_id())))
    return refused("Invalid Token: AccessorID is already in use");
  if (txn.contains<acl_token_by_secret_table>(acl_token_by_secret_table::key(row.secret_id())))
    return refused("Invalid Token: SecretID is already in use");
  if (!clone_of.empty()) {
    auto copy = find_acl_token(txn, clone_of);
    if (!copy)
      return missing();
    copy->set_accessor_id(row.accessor_id());
    copy->set_secret_id(row.secret_id());
    copy->set_create_time(row.create_time());
    copy->clear_person();
    if (!row.description().empty())
      copy->set_description(row.description());
    row = *std::move(copy);
  }
  return put_token(batch, std::nullopt, std::move(row));
}

CommandResult change_token(apply_context& batch, AclToken row, bool rename) {
  const auto before = find_acl_token(batch.txn(), row.accessor_id());
  if (!before)
    return refused("Cannot find token \"" + row.accessor_id() + "\"");
  if (!row.secret_id().empty() && row.secret_id() != before->secret_id())
    return refused("Changing a token's SecretID is not permitted");
  if (row.local() != before->local())
    return refused("Cannot toggle local mode of " + row.accessor_id());
  if (row.expiration_time() != 0 && row.expiration_time() != before->expiration_time())
    return refused("Cannot change expiration time");
  row.set_secret_id(before->secret_id());
  if (!rename)
    row.set_name(before->name());
  row.set_auth_method(before->auth_method());
  row.set_person(before->person());
  row.set_create_time(before->create_time());
  row.set_expiration_time(before->expiration_time());
  return put_token(batch, before, std::move(row));
}

bool has_expired(const apply_context& batch, const AclToken& row) {
  return row.expiration_time() != 0 && row.expiration_time() / 1'000'000 < batch.written_at_ms();
}

void erase_token(apply_context& batch, const AclToken& row) {
  batch.txn().erase<acl_token_table>(acl_token_table::key(row.accessor_id()));
  batch.txn().erase<acl_token_by_secret_table>(acl_token_by_secret_table::key(row.secret_id()));
  touch_acl(batch, index_names::acl_tokens, !has_expired(batch, row));
}

CommandResult delete_token(apply_context& batch, const std::string& accessor) {
  if (accessor == acl::anonymous_accessor)
    return refused("Delete operation not permitted on the anonymous token");
  const auto row = find_acl_token(batch.txn(), accessor);
  if (!row)
    return missing();
  erase_token(batch, *row);
  return done();
}

CommandResult expire_tokens(apply_context& batch, std::int64_t now_ns) {
  std::vector<AclToken> over;
  for (auto rows = batch.txn().scan<acl_token_table>(); rows.next();) {
    auto row = rows.value();
    if (row.expiration_time() != 0 && row.expiration_time() <= now_ns)
      over.push_back(std::move(row));
  }
  for (const auto& row : over)
    erase_token(batch, row);
  return done();
}

CommandResult put_policy(apply_context& batch, const std::optional<AclPolicy>& before,
                         AclPolicy row);

// The first token of all. `reset_index`: what the last refusal named allows for it once more.
CommandResult bootstrap(apply_context& batch, messages::AclBootstrap command) {
  const auto& txn = batch.txn();
  const auto before = txn.get<index_table>(index_names::acl_bootstrap);
  if (before && *before != command.reset_index())
    return refused("Permission denied: ACL bootstrap no longer allowed (reset index: " +
                   std::to_string(*before) + ")");
  if (!find_acl_policy(txn, acl::management_policy_id))
    put_policy(batch, std::nullopt, acl::management_policy());
  auto& token = *command.mutable_token();
  token.clear_policies();
  token.add_policies()->set_id(std::string(acl::management_policy_id));
  auto outcome = create_token(batch, std::move(token), {});
  if (outcome.error().empty())
    batch.txn().put<index_table>(index_names::acl_bootstrap, batch.log_index());
  return outcome;
}

// -- policies -----------------------------------------------------------------------

CommandResult put_policy(apply_context& batch, const std::optional<AclPolicy>& before,
                         AclPolicy row) {
  auto& txn = batch.txn();
  stamp(batch, before, row);
  if (before)
    txn.erase<acl_policy_by_name_table>(acl_policy_by_name_table::key(before->name()));
  store_acl_row(txn, row);
  touch_acl(batch, index_names::acl_policies, before.has_value());
  auto outcome = done();
  *outcome.mutable_acl()->mutable_policy() = std::move(row);
  return outcome;
}

CommandResult set_policy(apply_context& batch, messages::AclPolicySet command) {
  auto& row = *command.mutable_policy();
  const auto before = find_acl_policy(batch.txn(), row.id());
  if (!command.create() && !before)
    return refused("cannot find policy " + row.id());
  if (command.create() && before)
    return refused("Invalid Policy: A Policy with ID \"" + row.id() + "\" already exists");
  if (before && acl::is_built_in_policy(row.id())) {
    const std::string which = "the builtin " + before->name() + " policy is not permitted";
    if (row.rules() != before->rules())
      return refused("Changing the Rules for " + which);
    if (row.name() != before->name())
      return refused("Changing the name of " + which);
  }
  if (const auto known = find_acl_policy_named(batch.txn(), row.name());
      known && known->id() != row.id())
    return refused("Invalid Policy: A Policy with Name \"" + row.name() + "\" already exists");
  return put_policy(batch, before, std::move(row));
}

CommandResult delete_policy(apply_context& batch, const std::string& id) {
  const auto row = find_acl_policy(batch.txn(), id);
  if (!row)
    return missing();
  if (acl::is_built_in_policy(id))
    return refused("Delete operation not permitted on the builtin " + row->name() + " policy");
  batch.txn().erase<acl_policy_table>(acl_policy_table::key(id));
  batch.txn().erase<acl_policy_by_name_table>(acl_policy_by_name_table::key(row->name()));
  touch_acl(batch, index_names::acl_policies);
  return done();
}

// -- roles --------------------------------------------------------------------------

CommandResult set_role(apply_context& batch, messages::AclRoleSet command) {
  auto& txn = batch.txn();
  auto& row = *command.mutable_role();
  const auto before = find_acl_role(txn, row.id());
  if (!command.create() && !before)
    return refused("cannot find role " + row.id());
  if (const auto known = find_acl_role_named(txn, row.name()); known && known->id() != row.id())
    return refused("Invalid Role: A Role with Name \"" + row.name() + "\" already exists");
  if (auto why = resolve_policies(txn, *row.mutable_policies()); !why.empty())
    return refused(std::move(why));
  if (auto why = resolve_templates(txn, row); !why.empty())
    return refused(std::move(why));
  stamp(batch, before, row);
  if (before)
    txn.erase<acl_role_by_name_table>(acl_role_by_name_table::key(before->name()));
  store_acl_row(txn, row);
  touch_acl(batch, index_names::acl_roles, before.has_value());
  auto outcome = done();
  *outcome.mutable_acl()->mutable_role() = *find_acl_role(txn, row.id());
  return outcome;
}

CommandResult delete_role(apply_context& batch, const std::string& id) {
  const auto row = find_acl_role(batch.txn(), id);
  if (!row)
    return missing();
  batch.txn().erase<acl_role_table>(acl_role_table::key(id));
  batch.txn().erase<acl_role_by_name_table>(acl_role_by_name_table::key(row->name()));
  touch_acl(batch, index_names::acl_roles);
  return done();
}

// -- logins -------------------------------------------------------------------------

CommandResult log_out(apply_context& batch, const std::string& secret) {
  const auto row = find_acl_token_by_secret(batch.txn(), secret);
  if (!row)
    return missing();
  // The response must not depend on whether the leader has swept expired tokens yet.
  const bool is_expired = has_expired(batch, *row);
  if (row->auth_method().empty())
    return is_expired ? missing() : refused("Permission denied: token wasn't created via login");
  erase_token(batch, *row);
  return is_expired ? missing() : done();
}

template <class Row>
void stamp_unhashed(const apply_context& batch, const std::optional<Row>& before, Row& row) {
  row.set_create_index(before ? before->create_index() : batch.log_index());
  row.set_modify_index(batch.log_index());
}

CommandResult set_auth_method(apply_context& batch, messages::AclAuthMethodSet command) {
  auto& row = *command.mutable_method();
  const auto before = find_auth_method(batch.txn(), row.name());
  if (!command.create() && !before)
    return refused("cannot find auth method with name \"" + row.name() + "\"");
  if (command.create() && before)
    return refused("Invalid Auth Method: A Auth Method with Name \"" + row.name() +
                   "\" already exists");
  stamp_unhashed(batch, before, row);
  batch.txn().put<acl_auth_method_table>(acl_auth_method_table::key(row.name()), row);
  touch_acl(batch, index_names::acl_auth_methods, false);
  auto outcome = done();
  *outcome.mutable_acl()->mutable_auth_method() = std::move(row);
  return outcome;
}

CommandResult delete_auth_method(apply_context& batch, const std::string& name) {
  auto& txn = batch.txn();
  if (!txn.erase<acl_auth_method_table>(acl_auth_method_table::key(name)))
    return missing();
  std::vector<std::string> rules;
  for (auto rows = txn.scan<acl_binding_rule_table>(); rows.next();) {
    if (rows.value().auth_method() == name)
      rules.emplace_back(rows.key());
  }
  for (const auto& key : rules)
    txn.erase<acl_binding_rule_table>(key);
  std::vector<AclToken> tokens;
  for (auto rows = txn.scan<acl_token_table>(); rows.next();) {
    if (auto row = rows.value(); row.auth_method() == name)
      tokens.push_back(std::move(row));
  }
  for (const auto& row : tokens)
    erase_token(batch, row);
  touch_acl(batch, index_names::acl_auth_methods, false);
  touch_acl(batch, index_names::acl_binding_rules, false);
  return done();
}

CommandResult set_binding_rule(apply_context& batch, messages::AclBindingRuleSet command) {
  auto& row = *command.mutable_rule();
  const auto key = acl_binding_rule_table::key(row.id());
  const auto before = batch.txn().get<acl_binding_rule_table>(key);
  if (!command.create() && !before)
    return refused("cannot find binding rule " + row.id());
  if (!find_auth_method(batch.txn(), row.auth_method()))
    return refused("cannot find auth method with name \"" + row.auth_method() + "\"");
  stamp_unhashed(batch, before, row);
  batch.txn().put<acl_binding_rule_table>(key, row);
  touch_acl(batch, index_names::acl_binding_rules, false);
  auto outcome = done();
  *outcome.mutable_acl()->mutable_binding_rule() = std::move(row);
  return outcome;
}

CommandResult delete_binding_rule(apply_context& batch, const std::string& id) {
  if (!batch.txn().erase<acl_binding_rule_table>(acl_binding_rule_table::key(id)))
    return missing();
  touch_acl(batch, index_names::acl_binding_rules, false);
  return done();
}

bool has_names(const AclToken& row) {
  return !row.accessor_id().empty() && !row.secret_id().empty();
}
bool has_names(const AclPolicy& row) {
  return !row.id().empty() && !row.name().empty();
}
bool has_names(const AclRole& row) {
  return !row.id().empty() && !row.name().empty();
}
template <class Rows>
bool all_have_names(const Rows& rows) {
  return std::all_of(rows.begin(), rows.end(), [](const auto& row) { return has_names(row); });
}

// What a row is found by. Another datacenter's servers, which may be of any version, send rows,
// too.
bool names_what_it_writes(const AclWrite& command) {
  switch (command.kind_case()) {
    case AclWrite::kBootstrap:
      return has_names(command.bootstrap().token());
    case AclWrite::kTokenSet:
      return has_names(command.token_set().token()) || !command.token_set().create();
    case AclWrite::kPolicySet:
      return has_names(command.policy_set().policy());
    case AclWrite::kRoleSet:
      return has_names(command.role_set().role());
    case AclWrite::kAuthMethodSet:
      return !command.auth_method_set().method().name().empty();
    case AclWrite::kBindingRuleSet:
      return !command.binding_rule_set().rule().id().empty();
    case AclWrite::kCopied:
      return all_have_names(command.copied().policies()) &&
             all_have_names(command.copied().roles()) && all_have_names(command.copied().tokens());
    default:
      return true;
  }
}

}  // namespace

unsigned command_traits<AclWrite>::feature_level(const AclWrite& command) {
  const auto& copied = command.copied();
  const bool removes = !copied.removed_policy_ids().empty() || !copied.removed_role_ids().empty() ||
                       !copied.removed_token_ids().empty();
  auto level =
      std::max({removes || command.token_set().rename() ? 7U : 0U,
                acl_token_table::feature_level_of(command.token_set().token()),
                acl_role_table::feature_level_of(command.role_set().role()),
                acl_policy_table::feature_level_of(command.policy_set().policy()),
                acl_auth_method_table::feature_level_of(command.auth_method_set().method()),
                acl_binding_rule_table::feature_level_of(command.binding_rule_set().rule())});
  for (const auto& each : copied.policies())
    level = std::max(level, acl_policy_table::feature_level_of(each));
  for (const auto& each : copied.roles())
    level = std::max(level, acl_role_table::feature_level_of(each));
  for (const auto& each : copied.tokens())
    level = std::max(level, acl_token_table::feature_level_of(each));
  return level;
}

CommandResult apply_acl(apply_context& batch, AclWrite command) {
  if (!names_what_it_writes(command))
    return refused("a policy, role or token is missing its name or ID");
  switch (command.kind_case()) {
    case AclWrite::kBootstrap:
      return bootstrap(batch, std::move(*command.mutable_bootstrap()));
    case AclWrite::kTokenSet: {
      auto& set = *command.mutable_token_set();
      return set.create() ? create_token(batch, std::move(*set.mutable_token()), set.clone_of())
                          : change_token(batch, std::move(*set.mutable_token()), set.rename());
    }
    case AclWrite::kTokenDelete:
      return delete_token(batch, command.token_delete());
    case AclWrite::kPolicySet:
      return set_policy(batch, std::move(*command.mutable_policy_set()));
    case AclWrite::kPolicyDelete:
      return delete_policy(batch, command.policy_delete());
    case AclWrite::kRoleSet:
      return set_role(batch, std::move(*command.mutable_role_set()));
    case AclWrite::kRoleDelete:
      return delete_role(batch, command.role_delete());
    case AclWrite::kExpireBeforeNs:
      return expire_tokens(batch, command.expire_before_ns());
    case AclWrite::kLogout:
      return log_out(batch, command.logout());
    case AclWrite::kAuthMethodSet:
      return set_auth_method(batch, std::move(*command.mutable_auth_method_set()));
    case AclWrite::kAuthMethodDelete:
      return delete_auth_method(batch, command.auth_method_delete());
    case AclWrite::kBindingRuleSet:
      return set_binding_rule(batch, std::move(*command.mutable_binding_rule_set()));
    case AclWrite::kBindingRuleDelete:
      return delete_binding_rule(batch, command.binding_rule_delete());
    case AclWrite::kCopied:
      return apply_acl_copy(batch, *command.mutable_copied());
    case AclWrite::KIND_NOT_SET:
      break;
  }
  return refused("empty command");
}

}  // namespace troupe::storage
