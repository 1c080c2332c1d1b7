#include "deploy/agent/commands/secure_federate.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using gateway::cli::api_client;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

constexpr const char* replication_policy_name = "troupe-replication";
constexpr const char* replication_policy_rules = R"(acl      = "write"
operator = "write"
service_prefix "" {
  policy     = "read"
  intentions = "read"
}
)";

struct federation_order {
  std::string datacenter;
  std::string ttl = "1h";
  std::int64_t uses = 1;
  bool renew = false;
};

result<std::string> request_federation_token(const api_client& client,
                                             const federation_order& order,
                                             const std::string& accessor_id) {
  const boost::json::object wanted{{"Secondary", order.datacenter},
                                   {"ReplicationAccessorID", accessor_id},
                                   {"Renew", order.renew},
                                   {"Uses", order.uses},
                                   {"TTL", order.ttl}};
  const auto answer = client.expect<boost::json::object>("PUT", "/v1/operator/join-token", {},
                                                         boost::json::serialize(wanted));
  if (!answer)
    return answer.error();
  auto token = text_at(answer->value, "Token");
  const auto issued = messages::certificates::read_join_token(token);
  if (!issued || !issued->federation)
    return failure{errc::failed, "federation tokens need 0.11.0 on all servers"};
  return token;
}

result<void> check_datacenter_is_new(const api_client& client, const std::string& datacenter) {
  const auto answer = client.expect<gateway::cli::string_list>("GET", "/v1/catalog/datacenters");
  if (!answer)
    return answer.error();
  for (const auto& known : answer->value) {
    if (known == datacenter)
      return failure{errc::conflict,
                     datacenter +
                         " is already federated. Add servers with `troupe secure token -server` "
                         "there, or use -renew if its intermediate CA has expired."};
  }
  return {};
}

bool has_replication_policy(const boost::json::object& token) {
  const auto links = gateway::cli::objects_in(token, "Policies");
  return std::any_of(links.begin(), links.end(), [](const boost::json::object& link) {
    return text_at(link, "Name") == replication_policy_name;
  });
}

result<void> ensure_replication_policy(const api_client& client) {
  const auto policies = client.expect<gateway::cli::object_list>("GET", "/v1/acl/policies");
  if (!policies)
    return policies.error();
  for (const auto& each : policies->value) {
    if (text_at(each, "Name") == replication_policy_name)
      return {};
  }
  const boost::json::object policy{{"Name", replication_policy_name},
                                   {"Description", "Replication to secondary datacenters"},
                                   {"Rules", replication_policy_rules}};
  const auto made = client.expect("PUT", "/v1/acl/policy", {}, boost::json::serialize(policy));
  return made ? result<void>() : made.error();
}

// Its accessor ID; empty: ACLs are disabled. One for each datacenter, so that it can be revoked.
result<std::string> ensure_replication_token(const api_client& client,
                                             const std::string& datacenter) {
  constexpr int acls_disabled = 401;
  const auto tokens = client.expect<gateway::cli::object_list>("GET", "/v1/acl/tokens", {}, {},
                                                               {200, acls_disabled});
  if (!tokens)
    return tokens.error();
  if (tokens->status == acls_disabled)
    return std::string();
  const auto description = "Replication token of " + datacenter;
  for (const auto& each : tokens->value) {
    if (text_at(each, "Description") == description && has_replication_policy(each))
      return text_at(each, "AccessorID");
  }
  if (auto policy = ensure_replication_policy(client); !policy)
    return policy.error();
  boost::json::object token{{"Description", description}};
  token["Policies"].emplace_array().emplace_back(
      boost::json::object{{"Name", replication_policy_name}});
  const auto made =
      client.expect<boost::json::object>("PUT", "/v1/acl/token", {}, boost::json::serialize(token));
  if (!made)
    return made.error();
  return text_at(made->value, "AccessorID");
}

result<std::string> make_federation_token(const api_client& client, const federation_order& order) {
  // Issuing stores nothing, so this shows a refusal before any ACL object is created.
  if (auto trial = request_federation_token(client, order, ""); !trial)
    return trial;
  if (!order.renew) {
    if (auto is_new = check_datacenter_is_new(client, order.datacenter); !is_new)
      return is_new.error();
  }
  const auto accessor_id = ensure_replication_token(client, order.datacenter);
  return accessor_id ? request_federation_token(client, order, *accessor_id) : accessor_id;
}

int run_federate(gateway::cli::command_context& ctx) {
  federation_order order;
  ctx.flags.add("ttl", &order.ttl, "Time until the federation token expires, such as 30m or 24h.")
      .add("renew", &order.renew,
           "Create a token for the servers of a secondary datacenter whose intermediate CA has "
           "expired.")
      .add("uses", &order.uses, "With -renew: number of servers that can use the token.");
  if (const auto done = ctx.parse())
    return *done;
  if (ctx.flags.rest().size() != 1 || ctx.flags.rest().front().empty())
    return ctx.usage_error("The name of the secondary datacenter is required");
  if (const auto time = messages::parse_go_duration(order.ttl); !time || time->count() <= 0)
    return ctx.usage_error("-ttl must be a positive duration, such as 30m");
  if (order.uses < 1 || (order.uses > 1 && !order.renew))
    return ctx.usage_error("-uses must be 1, or more with -renew");
  order.datacenter = messages::folded(ctx.flags.rest().front());
  const auto token = make_federation_token(ctx.client, order);
  if (!token)
    return gateway::cli::failed_request(ctx, "Error creating a federation token", token.error());
  ctx.out(fmt::format("{} secure join -server {}\n", ctx.program, *token));
  return 0;
}

}  // namespace

gateway::cli::command secure_federate_command() {
  return {"secure federate",
          "Federate a new datacenter with this one",
          "[options] DATACENTER",
          "Run this in the primary datacenter. It creates an ACL replication token and prints the "
          "join command for the first server of the new secondary datacenter.",
          "$0 secure federate dc2",
          run_federate};
}

}  // namespace troupe::agent
