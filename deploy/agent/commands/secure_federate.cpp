#include "deploy/agent/commands/secure_federate.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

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
  bool rebuild = false;

  // They get the kind of token with which no server bootstraps alone, whatever its version.
  bool rebuilds_several() const { return rebuild && uses > 1; }
};

result<std::string> request_federation_token(const api_client& client,
                                             const federation_order& order,
                                             const std::string& accessor_id) {
  const boost::json::object wanted{{"Secondary", order.datacenter},
                                   {"ReplicationAccessorID", accessor_id},
                                   {"Renew", order.renew || order.rebuilds_several()},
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

// Those that WAN gossip has not seen fail or leave.
result<std::vector<std::string>> running_servers(const api_client& client,
                                                 const std::string& datacenter) {
  const auto members =
      client.expect<gateway::cli::object_list>("GET", "/v1/agent/members", {{"wan", "1"}});
  if (!members || members->is_filtered || members->value.empty())
    return failure{errc::failed,
                   "cannot list the servers of " + datacenter +
                       ": run this on a server, with a token that has node:read on all nodes" +
                       (members ? "" : ": " + members.error().detail)};
  constexpr std::string_view left = "3";
  constexpr std::string_view failed = "4";
  std::vector<std::string> names;
  for (const auto& member : members->value) {
    const auto status = gateway::cli::number_at(member, "Status");
    if (text_at(gateway::cli::object_at(member, "Tags"), "dc") == datacenter && status != left &&
        status != failed)
      names.push_back(text_at(member, "Name"));
  }
  return names;
}

result<void> check_no_server_runs(const api_client& client, const std::string& datacenter) {
  const auto running = running_servers(client, datacenter);
  if (!running || running->empty())
    return running ? result<void>() : running.error();
  return failure{
      errc::conflict,
      fmt::format("{} is already federated, and these servers are running: {}.\n"
                  "To add servers, run `troupe secure token -server` there. If it has no leader, "
                  "see recovery.md#quorum-loss in the manual. If its intermediate CA has expired, "
                  "use -renew.\nIf no server has data any more, stop them all, wait until `troupe "
                  "members -wan` lists them as failed, and use -rebuild.",
                  datacenter, fmt::join(*running, ", "))};
}

// `has_token`: its replication token exists, which outlasts its members in the WAN pool.
result<void> check_datacenter(const api_client& client, const federation_order& order,
                              bool has_token) {
  const auto& name = order.datacenter;
  const auto known = client.expect<gateway::cli::string_list>("GET", "/v1/catalog/datacenters");
  if (!known)
    return known.error();
  if (std::ranges::find(known->value, name) == known->value.end()) {
    if (order.rebuild && !has_token)
      return failure{errc::conflict, name +
                                         " is not a known secondary datacenter. Check the name, "
                                         "or omit -rebuild and -uses to create it."};
    return {};
  }
  if (auto stopped = check_no_server_runs(client, name); !stopped || order.rebuild)
    return stopped;
  return failure{errc::conflict,
                 fmt::format("{0} is already federated, but none of its servers responds. If all "
                             "have lost their data, run `troupe secure federate -rebuild "
                             "-uses=SERVERS {0}`. Otherwise start them, or repair the WAN link.",
                             name)};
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

std::string replication_token_description(const std::string& datacenter) {
  return "Replication token of " + datacenter;
}

// Its accessor ID; empty: it does not exist; unset: ACLs are disabled.
result<std::optional<std::string>> find_replication_token(const api_client& client,
                                                          const std::string& datacenter) {
  constexpr int acls_disabled = 401;
  const auto tokens = client.expect<gateway::cli::object_list>("GET", "/v1/acl/tokens", {}, {},
                                                               {200, acls_disabled});
  if (!tokens)
    return tokens.error();
  if (tokens->status == acls_disabled)
    return std::optional<std::string>();
  for (const auto& each : tokens->value) {
    if (text_at(each, "Description") == replication_token_description(datacenter) &&
        has_replication_policy(each))
      return std::optional(text_at(each, "AccessorID"));
  }
  return std::optional(std::string());
}

// Returns its accessor ID. One for each datacenter, so that it can be revoked.
result<std::string> create_replication_token(const api_client& client,
                                             const std::string& datacenter) {
  if (auto policy = ensure_replication_policy(client); !policy)
    return policy.error();
  boost::json::object token{{"Description", replication_token_description(datacenter)}};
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
  const auto found = find_replication_token(client, order.datacenter);
  if (!found)
    return found.error();
  const auto existing = found->value_or("");
  if (!order.renew) {
    if (auto allowed = check_datacenter(client, order, !existing.empty()); !allowed)
      return allowed.error();
  }
  if (!found->has_value() || !existing.empty())
    return request_federation_token(client, order, existing);
  const auto accessor_id = create_replication_token(client, order.datacenter);
  return accessor_id ? request_federation_token(client, order, *accessor_id) : accessor_id;
}

int run_federate(gateway::cli::command_context& ctx) {
  federation_order order;
  ctx.flags.add("ttl", &order.ttl, "Time until the federation token expires, such as 30m or 24h.")
      .add("renew", &order.renew,
           "Create a token for the servers of a secondary datacenter whose intermediate CA has "
           "expired.")
      .add("rebuild", &order.rebuild,
           "Create a token for the new servers of a secondary datacenter that has lost all of its "
           "servers' data. Refused while one of its servers is running.")
      .add("uses", &order.uses,
           "With -renew or -rebuild: number of servers that use the token. A rebuilt datacenter "
           "elects its first leader once all of them have started.");
  if (const auto done = ctx.parse())
    return *done;
  if (const auto time = messages::parse_go_duration(order.ttl); !time || time->count() <= 0)
    return ctx.usage_error("-ttl must be a positive duration, such as 30m");
  if (order.renew && order.rebuild)
    return ctx.usage_error("-renew and -rebuild are mutually exclusive");
  if (order.uses < 1 || (order.uses > 1 && !order.renew && !order.rebuild))
    return ctx.usage_error("-uses must be 1, or more with -renew or -rebuild");
  order.datacenter = messages::folded(ctx.flags.rest().front());
  const auto token = make_federation_token(ctx.client, order);
  if (!token)
    return gateway::cli::failed_request(ctx, "Error creating a federation token", token.error());
  ctx.out(fmt::format("{} secure join -server {}{}\n", ctx.program,
                      order.rebuilds_several() ? "-rebuild " : "", *token));
  return 0;
}

}  // namespace

gateway::cli::command secure_federate_command() {
  return {"secure federate",
          "Federate a new datacenter with this one",
          gateway::cli::syntax::strict("[options] DATACENTER"),
          "Run this in the primary datacenter. It creates an ACL replication token and prints the "
          "join command for the first server of the new secondary datacenter.",
          "$0 secure federate dc2\n$0 secure federate -rebuild -uses=3 dc2",
          run_federate};
}

}  // namespace troupe::agent
