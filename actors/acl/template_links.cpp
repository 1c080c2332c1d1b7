#include "actors/acl/template_links.hpp"

#include "messages/acl/own_templates.hpp"
#include "messages/acl/team_features.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "storage/acl/read_acl.hpp"
#include "storage/acl/tables.hpp"

namespace troupe::actors::router {

namespace {

template <class Holder>
messages::result<void> check_links_of(const Holder& holder, const storage::read_transaction& txn) {
  using messages::go_quote;
  const auto refuse = [](std::string why) {
    return messages::failure{messages::errc::failed, std::move(why)};
  };
  for (const auto& link : holder.policies()) {
    const auto policy = link.id().empty() ? storage::find_acl_policy_named(txn, link.name())
                                          : storage::find_acl_policy(txn, link.id());
    if (policy && policy->is_template())
      return refuse("the policy " + go_quote(policy->name()) +
                    " is a template: link it as a templated policy, with a value for ${name}");
  }
  for (const auto& link : holder.templated_policies()) {
    if (messages::acl::is_built_in_template_name(link.template_name()))
      continue;
    const auto name = go_quote(link.template_name());
    const auto policy = storage::find_acl_policy_named(txn, link.template_name());
    if (!policy || !policy->is_template())
      return refuse("no such ACL templated policy with Name " + name +
                    (policy ? ": that policy has no ${name} in its rules" : ""));
    const messages::acl::own_template from(policy->rules());
    if (const auto valid = from.check_value(link.template_variables().name()); !valid)
      return refuse("templated policy " + name + ": " + valid.error().detail);
  }
  return {};
}

}  // namespace

messages::result<void> check_template_links(const messages::AclWrite& write,
                                            const storage::read_transaction& txn) {
  return write.has_role_set() ? check_links_of(write.role_set().role(), txn)
                              : check_links_of(write.token_set().token(), txn);
}

messages::result<void> check_templates_replicate(const messages::AclWrite& write,
                                                 const other_servers& others) {
  const auto& token = write.token_set().token();
  const bool uses_template = write.policy_set().policy().is_template() ||
                             storage::links_own_template(write.role_set().role()) ||
                             (!token.local() && storage::links_own_template(token));
  const auto server = uses_template && others.older_server
                          ? others.older_server(messages::policy_template_feature_level)
                          : std::string();
  if (server.empty())
    return {};
  return messages::failure{messages::errc::conflict,
                           "server " + server +
                               " runs a version before 0.14.0, which cannot replicate policy "
                               "templates: upgrade the servers of all datacenters first",
                           messages::error_reason::servers_not_upgraded};
}

}  // namespace troupe::actors::router
