// `migrate check`: the running agents, and an agent's configuration files.
#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include "deploy/agent/migrate/findings.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "gateway/grpc/envoy_versions.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::migrate {

namespace {

using boost::json::object;
using gateway::cli::api_client;
using gateway::cli::bool_at;
using gateway::cli::object_at;
using gateway::cli::text_at;

// What is read of /v1/agent/self beyond its schema.
constexpr std::string_view self_example = R"({"xDS": {"SupportedProxies": {"envoy": [""]}},
  "DebugConfig": {"PrimaryDatacenter": "", "VersionMetadata": "", "ConnectEnabled": true,
    "ConnectMeshGatewayWANFederationEnabled": true, "AutoEncryptAllowTLS": true,
    "AutoEncryptTLS": true, "AutoConfig": {"Enabled": true, "Authorizer": {"Enabled": true}}}})";

void check_version(const std::string& build, const std::string& node, findings& found) {
  const auto version = versions::parse_release(build);
  if (version < versions::oldest)
    found.add({severity::blocker, "version",
               fmt::format("These servers run Consul {}. The oldest supported version is {}.",
                           version.text(), versions::oldest.text()),
               fmt::format("Upgrade Consul to {} or later first.", versions::tested.text())},
              node);
  else if (version.series() > versions::newest)
    found.add({severity::warning, "version",
               fmt::format("Consul {} is outside the range of {} to {}.", version.text(),
                           versions::oldest.text(), versions::newest.text()),
               "Rehearse the restore on a test server, and run `troupe migrate verify`."},
              node);
}

// While the primary's servers switch, a secondary can resolve only the tokens that it stores.
void check_token_replication(const api_client& client, const std::string& datacenter,
                             findings& found) {
  constexpr int acls_disabled = 401;
  const auto response = client.expect<object>("GET", "/v1/acl/replication", {{"dc", datacenter}},
                                              {}, {200, acls_disabled});
  if (response && response->status == acls_disabled)
    return;
  const auto status = response ? response->value : object();
  if (!status.contains("Enabled"))
    return found.add({severity::unchecked, "token-replication",
                      "Token replication was not checked: " +
                          (response ? "the response has no status" : response.error().detail),
                      "Run the check again when these datacenters respond. Their troupe servers "
                      "need -serve-consul."},
                     datacenter);
  if (!bool_at(status, "Enabled"))
    return;  // a primary
  if (text_at(status, "ReplicationType") != "tokens")
    return found.add(
        {severity::warning, "token-replication",
         "These secondary datacenters do not replicate tokens. From the primary's move until their "
         "replication resumes, they refuse every token that they have not cached.",
         "Before the primary moves, set acl.enable_token_replication and "
         "acl.tokens.replication on their servers, and restart those one at a time."},
        datacenter);
  // Both times are RFC 3339 in UTC.
  const bool is_failing = text_at(status, "LastError") > text_at(status, "LastSuccess");
  const auto cause = is_failing ? text_at(status, "LastErrorMessage") : "";
  if (is_failing || !bool_at(status, "Running") ||
      gateway::cli::number_at(status, "ReplicatedTokenIndex") == "0")
    found.add({severity::blocker, "token-replication",
               "Token replication in these secondary datacenters fails or has not finished, so "
               "they may lack tokens once the primary has moved." +
                   (cause.empty() ? "" : " Last error: " + messages::go_quote(cause)),
               "Check that the primary is reachable and still runs Consul, and that the "
               "replication token has acl:write and operator:write."},
              datacenter);
}

void check_datacenters(const api_client& client, findings& found) {
  const auto listed = client.expect<gateway::cli::string_list>("GET", "/v1/catalog/datacenters");
  if (!listed)
    return found.add({severity::unchecked, "datacenters", listed.error().detail,
                      "Run the check again when the agent reaches a server."});
  if (listed->value.size() <= 1)
    return;
  for (const auto& datacenter : listed->value)
    check_token_replication(client, datacenter, found);
}

void check_settings(const object& settings, findings& found) {
  if (text_at(settings, "VersionMetadata").starts_with("ent"))
    found.add({severity::warning, "enterprise",
               "This is Consul Enterprise. Namespaces, partitions, segments, network areas, "
               "redundancy zones and Sentinel policies are not supported.",
               "Stop using them. Data in a namespace or partition is reported as a blocker."});
  if (bool_at(settings, "ConnectMeshGatewayWANFederationEnabled"))
    found.add({severity::blocker, "mesh-gateways",
               "WAN federation through mesh gateways is not supported.",
               "Let the servers of all datacenters reach each other's RPC and WAN gossip ports."});
  if (bool_at(settings, "AutoEncryptAllowTLS") || bool_at(settings, "AutoEncryptTLS"))
    found.add({severity::note, "certificates",
               "Clients with auto_encrypt request a new certificate when troupe first starts.",
               "With ACLs, give each an agent token with node:write."});
  const auto auto_config = object_at(settings, "AutoConfig");
  if (bool_at(auto_config, "Enabled") || bool_at(object_at(auto_config, "Authorizer"), "Enabled"))
    found.add({severity::warning, "certificates",
               "Clients with auto_config enroll again when troupe first starts.",
               "Give each an intro token that has not expired, and a ca_file."});
}

void check_member(const object& member, bool servers_have_acls, findings& found) {
  const auto name = text_at(member, "Name");
  const auto tags = object_at(member, "Tags");
  if (text_at(tags, "role") == "consul")
    check_version(text_at(tags, "build"), name, found);
  if (const auto partition = text_at(tags, "ap");
      !text_at(tags, "segment").empty() || (!partition.empty() && partition != "default"))
    found.add({severity::blocker, "enterprise", "Segments and partitions are not supported.",
               "Move these agents to the default segment and partition."},
              name);
  if (servers_have_acls && text_at(tags, "acls") == "0")
    found.add({severity::warning, "tokens",
               "These agents have ACLs off. Under troupe, they enforce their servers' ACLs.",
               "Give each an agent token, and give tokens to the programs that use its API."},
              name);
  if (gateway::cli::number_at(member, "Status") == "4")
    found.add({severity::warning, "members", "These agents have failed, and may return as Consul.",
               "Switch them too, or remove them with `consul force-leave`."},
              name);
}

}  // namespace

void check_envoy(const object& self, findings& found) {
  const auto supported =
      gateway::cli::strings_in(object_at(object_at(self, "xDS"), "SupportedProxies"), "envoy");
  const auto oldest = gateway::grpc::envoy_versions.back();
  if (std::ranges::any_of(supported, [&](const auto& each) {
        return versions::parse_release(each).series() < versions::parse_release(oldest).series();
      }))
    found.add({severity::warning, "envoy",
               fmt::format("This Consul supports Envoy {}; troupe needs {} or later. The API does "
                           "not show which versions run.",
                           fmt::join(supported, ", "), oldest),
               "Read /server_info on each Envoy's admin port. Upgrade older ones before or with "
               "their agent."});
}

messages::result<object> read_agent(const api_client& client, findings& found) {
  const auto response =
      client.expect<boost::json::object>("GET", "/v1/agent/self", {}, {}, {200, 403});
  if (!response)
    return response.error();
  if (response->reason == messages::error_reason::token_not_found)
    return messages::failure{
        messages::errc::bad_request,
        "the agent does not know the token; give the SecretID of a management token"};
  if (const auto typed = gateway::cli::parse_object(response->body, self_example);
      !typed && response->status == 200)
    return gateway::cli::unreadable_response("GET", "/v1/agent/self", typed.error().detail);
  if (object_at(response->value, "DebugConfig").empty())
    found.add({severity::unchecked, "agent",
               "The agent's edition, federation, TLS and Envoy settings were not checked: " +
                   (response->status == 403 ? response->body : "the response has no DebugConfig"),
               "Use a token with agent:read and operator:read."});
  return response->value;
}

void check_agent(const api_client& client, const object& self, findings& found) {
  const auto settings = object_at(self, "DebugConfig");
  check_settings(settings, found);
  check_datacenters(client, found);
  if (bool_at(settings, "ConnectEnabled") || self.contains("xDS"))
    check_envoy(self, found);
}

void check_members(const api_client& client, std::set<std::string> expected, findings& found) {
  const auto response =
      client.expect<gateway::cli::object_list>("GET", "/v1/agent/members", {{"segment", "_all"}});
  const auto members = response ? response->value : gateway::cli::object_list();
  const bool servers_have_acls = std::ranges::any_of(members, [](const auto& each) {
    const auto tags = object_at(each, "Tags");
    return text_at(tags, "role") == "consul" && text_at(tags, "acls") == "1";
  });
  for (const auto& member : members) {
    check_member(member, servers_have_acls, found);
    expected.erase(text_at(member, "Name"));
  }
  // ACLs hide members without an error.
  const finding hidden{severity::unchecked, "members",
                       "Agents and their versions were not checked: " +
                           (response ? "the member list is incomplete" : response.error().detail),
                       "Use a token with node:read on all nodes."};
  if (members.empty())
    found.add(hidden);
  for (const auto& node : expected)
    found.add(hidden, node);
}

void check_configuration(const messages::result<agent_config>& config,
                         const std::string& datacenter, findings& found) {
  if (!config)
    return found.add(
        {severity::blocker, "configuration", config.error().detail,
         "Correct it and check again. Put settings that the agent gets as flags into "
         "one more -config-file, or use the -dry-run of `migrate switch` or `migrate servers`."});
  if (!datacenter.empty() && config->datacenter != datacenter)
    found.add({severity::warning, "configuration",
               fmt::format("These files are for datacenter {}, but {} was checked.",
                           config->datacenter, datacenter),
               "Give the files of that datacenter, unless a flag sets the agent's datacenter."});
  for (const auto& warning : config->warnings) {
    if (!messages::folded(warning).starts_with("bootstrap"))  // the move needs those settings
      found.add({severity::warning, "configuration", warning,
                 "Remove or correct the setting, unless nothing depends on it."});
  }
  if (config->leave_on_terminate)
    found.add({severity::note, "configuration",
               "This agent leaves on SIGTERM, which ends the sessions of its node.",
               "Stop it with SIGKILL for the cut-over."});
  if (!config->server && config->acl.enabled && config->acl.tokens.agent.empty() &&
      config->acl.tokens.default_.empty() && !config->enrollment.by_token &&
      !config->acl.enable_token_persistence)
    found.add({severity::warning, "tokens",
               "This client has no agent token in its configuration, and one that was set through "
               "the API is lost at a restart.",
               "Set acl.tokens.agent."});
}

}  // namespace troupe::agent::migrate
