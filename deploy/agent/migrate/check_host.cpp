// `migrate check`: whether this client can run under Consul's servers. It only reads.
#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "actors/agent/registry/consul_files.hpp"
#include "actors/agent/registry/service_validation.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "actors/system/text_file.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/server_probe.hpp"
#include "deploy/agent/node/configured_tokens.hpp"
#include "deploy/agent/node/prober_factory.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/acl/built_in.hpp"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/config_entry/service_config.pb.h"
#include "messages/config_entry/service_config_query.pb.h"
#include "messages/mesh/intention.pb.h"
#include "messages/network/host_port.hpp"
#include "storage/catalog/service_failover.hpp"

namespace troupe::agent::migrate {

namespace {

namespace cli = gateway::cli;
namespace json = boost::json;
namespace m = messages;
namespace rpc = actors::consul;

constexpr const char* other_host_remedy = "Remove it, or try another host.";

class host_check {
 public:
  host_check(const cli::api_client& client, const agent_config& config, findings& found)
      : client_(client.quiet()), config_(config), found_(found), probe_(config) {}

  void run() {
    const bool reaches_servers = !config_.enrollment.by_token && check_servers();
    check_features();
    if (!reaches_servers)
      return;
    if (const auto loaded = load_tokens(tokens_, config_); !loaded)
      return add_unreadable(loaded.error().detail);
    if (const auto self = client_.expect<json::object>("GET", "/v1/agent/self")) {
      self_ = self->value;
      node_ = cli::text_at(cli::object_at(self_, "Config"), "NodeName");
    }
    check_token({actors::own_token(tokens_)}, "node", node_, "acl.tokens.agent");
    for (const auto which : {actors::agent_token::default_, actors::agent_token::dns}) {
      if (const auto token = tokens_.get(which); !token.empty())
        check_token({token}, "node", "", fmt::format("acl.tokens.{}", name_of(which)));
    }
    check_configured();
    check_files("services", &host_check::check_service_file);
    check_files("checks", &host_check::check_check_file);
  }

 private:
  // A registration is tried with each.
  using token_list = std::vector<std::string>;

  void add_failure(const char* topic, const m::failure& why, const char* remedy,
                   const std::string& subject) {
    const bool is_certain = why.code == m::errc::forbidden || why.code == m::errc::failed ||
                            why.code == m::errc::unknown_request;
    found_.add({is_certain ? severity::blocker : severity::unchecked, topic, why.detail,
                is_certain ? remedy : "Run the check again while the servers have a leader."},
               subject);
  }

  void add_unreadable(const std::string& why) {
    found_.add({severity::unchecked, "data-dir",
                "Not all tokens and registrations were checked: " + why,
                "Run the check as the agent's user. Remove a file that is damaged."});
  }

  void add_peering(const char* text, const std::string& subject) {
    found_.add({severity::blocker, "peering", text, other_host_remedy}, subject);
  }

  void check_features() {
    for (const auto& [is_set, name] :
         {std::pair(config_.enrollment.by_token, "auto_config"),
          {config_.external_checks.enabled, "external_checks"},
          {config_.exclude_unresponsive_nodes, "exclude_unresponsive_nodes"},
          {!config_.acl.enforce, "acl.enforce"}}) {
      if (is_set)
        found_.add({severity::blocker, "configuration", "These settings need troupe's servers.",
                    other_host_remedy},
                   name);
    }
    if (const auto needed = versions::since("Node", "Locality");
        needed > probe_.version && config_.node_locality().ByteSizeLong() > 0)
      found_.add({severity::blocker, "configuration",
                  fmt::format("This setting needs troupe's servers, or Consul {} or later.",
                              needed.text()),
                  other_host_remedy},
                 "locality");
  }

  // Zero: it is unknown.
  versions::release check_server_version(const std::string& build, const std::string& address) {
    const auto version = versions::parse_release(build);
    const bool is_too_old = !build.empty() && version < versions::oldest;
    const auto level = version == versions::tested ? severity::note : severity::warning;
    const auto* remedy =
        is_too_old ? "Upgrade the servers first." : "Start with a host that is not critical.";
    found_.add(
        {is_too_old ? severity::blocker : level, "version",
         fmt::format("These servers run {}. Only {} is tested with troupe's clients, and the "
                     "oldest supported version is {}.",
                     build.empty() ? "an unknown version" : "Consul " + version.text(),
                     versions::tested.text(), versions::oldest.text()),
         build.empty() ? "Use a token with node:read on the servers." : remedy},
        address);
    return version;
  }

  // Returns whether any can be reached. Their addresses need no token, but their versions do.
  bool check_servers() {
    const auto peers = client_.expect<cli::string_list>("GET", "/v1/status/peers");
    if (!peers || peers->value.empty()) {
      found_.add({severity::unchecked, "servers",
                  "The servers, tokens and registrations were not checked: " +
                      (peers ? "the agent knows no server" : peers.error().detail),
                  "Run the check again when the agent reaches a server."});
      return false;
    }
    std::map<std::string, std::string> builds;  // by RPC address
    const auto members = client_.expect<cli::object_list>("GET", "/v1/agent/members");
    for (const auto& each : members ? members->value : cli::object_list()) {
      const auto tags = cli::object_at(each, "Tags");
      builds[m::host_port(cli::text_at(each, "Addr"), cli::text_at(tags, "port"))] =
          cli::text_at(tags, "build");
    }
    bool reaches_any = false;
    auto oldest = versions::never;
    for (const auto& address : peers->value) {
      oldest = std::min(oldest, check_server_version(builds[address], address));
      if (const auto connected = probe_.connect(address))
        reaches_any = true;
      else
        found_.add({severity::blocker, "servers",
                    "Cannot connect to the RPC port: " + connected.error().detail,
                    "Check the server, the firewall, and tls.internal_rpc on both sides."},
                   address);
    }
    probe_.version = std::max(oldest, versions::oldest);
    if (config_.enrollment.wanted)
      found_.add(
          {oldest >= versions::oldest ? severity::warning : severity::unchecked, "auto-encrypt",
           "Not checked, because auto_encrypt provides no client certificate yet: that the servers "
           "sign one, that troupe can read their tokens and config entries, and resolvers that "
           "lead to a peer.",
           "Run `troupe status` right after the switch."});
    return reaches_any;
  }

  m::result<bool> may_write_by_agent(const std::string& token, const char* resource,
                                     const std::string& name) const {
    const auto client = with_flags(client_, {"-token-file=", "-token=" + token});
    const json::object wanted{{"Resource", resource}, {"Segment", name}, {"Access", "write"}};
    const auto response =
        client.expect<cli::object_list>("POST", "/v1/internal/acl/authorize", {},
                                        "[" + json::serialize(wanted) + "]", {200, 401, 403});
    if (!response)
      return m::failure{m::errc::io, response.error().detail};
    if (response->status == 403)
      return m::failure{m::errc::forbidden, response->body};
    return response->status == 401 ||
           (!response->value.empty() && cli::bool_at(response->value[0], "Allow"));
  }

  // The servers decide, since their default policy may differ from this agent's.
  m::result<bool> may_write(const std::string& token, const char* resource,
                            const std::string& name) {
    if (!probe_.is_connected())  // there, no token would stand for one that was set through the API
      return may_write_by_agent(token.empty() ? std::string(m::acl::anonymous_secret) : token,
                                resource, name);
    const std::vector wanted{
        rpc::object({{"Resource", resource}, {"Segment", name}, {"Access", "write"}})};
    const auto decided = probe_.call(
        "ACL.Authorize", rpc::object({{"Token", token}, {"Requests", rpc::array(wanted)}}));
    if (!decided)
      return decided.error().code == m::errc::unauthorized ? m::result<bool>(true)
                                                           : decided.error();
    if (const auto rights = probe_.read<m::AclRights>(m::AclRightsQuery(), token); !rights)
      return rights.error();
    return !decided->items.empty() && !decided->items[0]["Allow"].is_zero();
  }

  // Returns the first that may write `name`. Without a name, it only has to be valid.
  std::optional<std::string> check_token(const token_list& tokens, const char* resource,
                                         const std::string& name, const std::string& subject) {
    m::failure why{m::errc::forbidden,
                   fmt::format("The token is missing, or lacks {}:write.", resource)};
    for (const auto& token : tokens) {
      const auto allowed = may_write(token, resource, name);
      if (allowed && (*allowed || name.empty()))
        return token;
      if (!allowed)
        why = {allowed.error().code, "The token cannot be resolved: " + allowed.error().detail};
    }
    add_failure("tokens", why,
                "Replace the token. An agent's token that was set through the API survives "
                "the switch only with acl.enable_token_persistence.",
                subject);
    return std::nullopt;
  }

  token_list with_fallbacks(const std::string& token) const {
    if (!token.empty())
      return {token};
    return {tokens_.get(actors::agent_token::default_), actors::own_token(tokens_)};
  }

  void check_configured() {
    const auto shared = tokens_.get(actors::agent_token::config_file_service_registration);
    const auto rules = check_rules_of(config_);
    for (const auto& definition : config_.services) {
      auto plan =
          actors::plan_service(definition, {node_, rules, actors::definition_origin::configuration,
                                            [](const std::string&) { return 1; }});
      if (!plan) {
        found_.add({severity::blocker, "configuration", plan.error().detail, other_host_remedy});
        continue;
      }
      plan->sidecar.push_back(plan->main);
      for (const auto& each : plan->sidecar)
        check_registration(each.service, each.token.empty() ? shared : each.token);
    }
    for (const auto& each : config_.check_definitions)
      check_token(with_fallbacks(each.token().empty() ? shared : each.token()), "node",
                  each.service_id().empty() ? node_ : "", "check " + each.name());
  }

  // Unlike the API, the files have the tokens, and ACLs hide none of them.
  void check_files(const char* folder, m::result<void> (host_check::*check)(const std::string&)) {
    const auto path = std::filesystem::path(config_.data_dir) / folder;
    std::error_code error;
    for (const auto& file : std::filesystem::directory_iterator(path, error)) {
      if (std::error_code ignored; file.is_directory(ignored) || file.path().has_extension())
        continue;
      const auto text = actors::read_file(file.path());
      if (const auto checked = text ? (this->*check)(*text) : text.error(); !checked)
        add_unreadable(file.path().string() + ": " + checked.error().detail);
    }
    if (error && error != std::errc::no_such_file_or_directory)
      add_unreadable(path.string() + ": " + error.message());
  }

  m::result<void> check_service_file(const std::string& text) {
    const auto file = actors::parse_service_file(text);
    if (!file)
      return file.error();
    check_registration(actors::to_node_service(file->kept.service()), file->kept.token());
    return {};
  }

  m::result<void> check_check_file(const std::string& text) {
    const auto file = actors::parse_check_file(text);
    if (!file)
      return file.error();
    const auto& definition = file->kept.check();
    m::HealthCheck check;
    check.set_node(node_);
    check.set_check_id(definition.id());
    check.set_type(std::string(actors::check_type_name(definition)));
    check_health_check(check, severity::blocker, found_);
    check_token(with_fallbacks(file->kept.token()), "node",
                definition.service_id().empty() ? node_ : "", "check " + definition.id());
    return {};
  }

  void check_registration(const m::NodeService& service, const std::string& own_token) {
    const auto subject = "service " + service.id();
    if (const auto encoded = rpc::consul_requests().encode(service, {}, probe_.version); !encoded)
      add_failure("registrations", encoded.error(), other_host_remedy, subject);
    else if (service.kind() == "api-gateway")
      add_failure("registrations", rpc::unsupported("API gateways"), other_host_remedy, subject);
    if (storage::failover_of(service))
      found_.add({severity::warning, "failover",
                  "Failover by service meta has no effect until the servers run troupe.",
                  "Use a prepared query with Failover meanwhile."},
                 subject);
    if (service.meta().contains("consul-wan-federation"))
      found_.add(
          {severity::blocker, "federation",
           "A mesh gateway would no longer carry the servers' WAN traffic.", "Try another host."},
          subject);
    for (const auto& upstream : service.proxy().upstreams()) {
      if (!upstream.destination_peer().empty())
        add_peering("An upstream in a peer would be unreachable.", subject);
    }
    const auto token =
        check_token(with_fallbacks(own_token), "service", service.service(), subject);
    if (!token || service.kind().empty())
      return;
    if (self_.empty())
      found_.add({severity::warning, "envoy", "The Envoy versions were not checked.",
                  "Use a token with agent:read."});
    check_envoy(self_, found_);
    const auto& name = service.kind() == "connect-proxy"
                           ? service.proxy().destination_service_name()
                           : service.service();
    const auto exported = exported_services(*token);
    if (!exported)
      found_.add({severity::unchecked, "peering",
                  "Exports to peers were not checked: " + exported.error().detail,
                  "Use a token with mesh:read."});
    else if (exported->contains(name) || exported->contains("*") ||
             (service.kind() == "mesh-gateway" && !exported->empty()))
      add_peering("A proxy cannot serve a service that is exported to a peer.", subject);
    if (probe_.is_connected())
      check_entries(name, service.proxy(), *token, subject);
  }

  m::result<std::set<std::string>> exported_services(const std::string& token) {
    std::set<std::string> names;
    if (probe_.is_connected()) {
      const auto listed =
          probe_.call("Internal.ExportedPeeredServices", rpc::object({{"Token", token}}));
      if (!listed)
        return listed.error();
      for (const auto& of_peer : (*listed)["Services"].items) {
        for (const auto& each : of_peer.items)
          names.insert(each["Name"].bytes);
      }
      return names;
    }
    const auto entry = client_.expect<json::object>("GET", "/v1/config/exported-services/default",
                                                    {}, {}, {200, 404});
    if (!entry)
      return entry.error();
    for (const auto& each : cli::objects_in(entry->value, "Services"))
      names.insert(cli::text_at(each, "Name"));
    return names;
  }

  // What the proxy of `name` would read.
  void check_entries(const std::string& name, const m::ServiceProxy& proxy,
                     const std::string& token, const std::string& subject) {
    const auto succeeded = [&](const auto& read) {
      if (!read)
        add_failure("config-entries", read.error(),
                    "Correct the entry or the token, or try another host.", subject);
      return read.has_value();
    };
    m::ServiceConfigQuery defaults;
    defaults.set_service(name);
    for (const auto& upstream : proxy.upstreams()) {
      if (upstream.destination_type() == "prepared_query" || !upstream.destination_peer().empty())
        continue;
      defaults.add_upstreams(upstream.destination_name());
      m::DiscoveryChainQuery query;
      query.set_service(upstream.destination_name());
      query.set_datacenter(upstream.datacenter().empty() ? config_.datacenter
                                                         : upstream.datacenter());
      const auto found = probe_.read<m::DiscoveryChains>(query, token);
      if (succeeded(found) &&
          std::any_of(found->chain().targets().begin(), found->chain().targets().end(),
                      [](const auto& target) { return !target.second.peer().empty(); }))
        add_peering("A resolver's target in a peer would be unreachable.", subject);
    }
    succeeded(probe_.read<m::ServiceConfigEntries>(defaults, token));
    m::IntentionMatchQuery intentions;
    intentions.add_names(name);
    succeeded(probe_.read<m::IntentionMatches>(intentions, token));
  }

  cli::api_client client_;
  const agent_config& config_;
  findings& found_;
  server_probe probe_;
  actors::agent_tokens tokens_;
  json::object self_;                     // empty: ACLs hide it
  std::string node_ = config_.node_name;  // a flag may override the configuration's
};

}  // namespace

bool is_local_client(const agent_config& config) {
  const auto type_of = [&](const char* name) {
    std::error_code ignored;
    return status(std::filesystem::path(config.data_dir) / name, ignored).type();
  };
  // A flag may make it a server. A directory that cannot be read is reported later.
  return !config.server && type_of("serf") != std::filesystem::file_type::not_found &&
         type_of("raft") != std::filesystem::file_type::directory;
}

void check_host(const cli::api_client& client, const agent_config& config, findings& found) {
  host_check(client, config, found).run();
}

}  // namespace troupe::agent::migrate
