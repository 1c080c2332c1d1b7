// ACLs, the audit log and network restrictions.
#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "deploy/agent/config/agent_config_take.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

// A token is cached together with its policies and roles, so the shortest TTL applies to all.
void take_token_ttl(const Config& config, acl_options& to) {
  const auto& from = config.acl();
  take_time(config.has_acl_ttl(), config.acl_ttl(), to.token_ttl);
  take_time(from.has_token_ttl(), from.token_ttl(), to.token_ttl);
  for (const auto ttl : {from.policy_ttl(), from.role_ttl()})
    take_time(ttl > 0 && duration(ttl) < to.token_ttl, ttl, to.token_ttl);
}

result<unsigned> audit_file_mode(const std::string& text) {
  unsigned mode = 0600;
  if (text.empty())
    return mode;
  const auto* end = text.data() + text.size();
  const auto [stopped, why] = std::from_chars(text.data(), end, mode, 8);
  if (why != std::errc() || stopped != end || mode > 0777 || (mode & 0200U) == 0)
    return failure{
        errc::bad_request,
        "mode must be octal permissions that let the owner write, such as \"0600\", not " +
            messages::go_quote(text)};
  return mode;
}

result<log_file_options> audit_file_of(const messages::AuditSinkConfig& sink) {
  for (const auto& [key, given, only] :
       {std::tuple("type", sink.type(), "file"), std::tuple("format", sink.format(), "json"),
        std::tuple("delivery_guarantee", sink.delivery_guarantee(), "best-effort")}) {
    if (!given.empty() && given != only)
      return failure{errc::bad_request, std::string(key) + " must be \"" + only + "\", not " +
                                            messages::go_quote(given)};
  }
  if (!std::filesystem::path(sink.path()).has_filename() ||
      sink.path().find('\0') != std::string::npos)
    return failure{errc::bad_request, "path must name a file"};
  for (const auto& [key, value] : {std::pair("rotate_duration", sink.rotate_duration()),
                                   std::pair("rotate_bytes", sink.rotate_bytes())}) {
    if (value < 0)
      return failure{errc::bad_request, std::string(key) + " cannot be negative"};
  }
  const auto mode = audit_file_mode(sink.mode());
  if (!mode)
    return mode.error();
  log_file_options file{.path = sink.path(),
                        .rotate_bytes = static_cast<std::uint64_t>(sink.rotate_bytes()),
                        .rotate_files_max = sink.rotate_max_files(),
                        .mode = *mode};
  take_time(sink.rotate_duration() > 0, sink.rotate_duration(), file.rotate_duration);
  return file;
}

}  // namespace

result<void> take_acl(const Config& config, agent_config& out) {
  const auto& from = config.acl();
  auto& to = out.acl;
  const auto& tokens = from.tokens();
  // What stood at the top before there was a block counts where the block says nothing.
  to.enabled = config.has_acl_datacenter();
  take(config.has_acl_default_policy(), messages::folded(config.acl_default_policy()),
       to.default_policy);
  take(config.has_acl_down_policy(), messages::folded(config.acl_down_policy()), to.down_policy);
  to.lists_need_permission = config.acl_enable_key_list_policy();
  to.initial_management = config.acl_master_token();
  to.default_token = config.acl_token();
  to.agent_token = config.acl_agent_token();
  to.recovery_token = config.acl_agent_master_token();
  to.replication_token = config.acl_replication_token();
  take(from.has_enabled(), from.enabled(), to.enabled);
  take(from.has_default_policy(), messages::folded(from.default_policy()), to.default_policy);
  take(from.has_down_policy(), messages::folded(from.down_policy()), to.down_policy);
  take(from.has_enable_key_list_policy(), from.enable_key_list_policy(), to.lists_need_permission);
  take(from.has_enforce(), from.enforce(), to.enforces);
  to.keeps_tokens = from.enable_token_persistence();
  take(tokens.has_initial_management(), tokens.initial_management(), to.initial_management);
  take(tokens.has_default_(), tokens.default_(), to.default_token);
  take(tokens.has_agent(), tokens.agent(), to.agent_token);
  take(tokens.has_agent_recovery(), tokens.agent_recovery(), to.recovery_token);
  take(tokens.has_replication(), tokens.replication(), to.replication_token);
  to.dns_token = tokens.dns();
  to.config_file_token = tokens.config_file_service_registration();
  to.allow_tokenless_agents = from.allow_tokenless_agents();
  // In Consul the legacy replication token turns replication on by itself.
  take(config.has_acl_replication_token(), true, to.token_replication);
  take(config.has_enable_acl_replication(), config.enable_acl_replication(), to.token_replication);
  take(from.has_enable_token_replication(), from.enable_token_replication(), to.token_replication);
  out.default_intention_policy = messages::folded(config.default_intention_policy());
  if (const auto& given = out.default_intention_policy;
      !given.empty() && given != "allow" && given != "deny")
    return failure{errc::bad_request,
                   "default_intention_policy: \"" + given + "\" must be allow or deny"};
  if (out.server && !to.enabled && to.default_policy == "deny")
    out.warnings.emplace_back("acl.default_policy: has no effect without acl.enabled = true");
  if (to.default_policy != "allow" && to.default_policy != "deny")
    return failure{errc::bad_request,
                   "acl.default_policy: \"" + to.default_policy + "\" must be allow or deny"};
  constexpr std::array<std::string_view, 4> down = {"allow", "deny", "extend-cache", "async-cache"};
  if (std::find(down.begin(), down.end(), to.down_policy) == down.end())
    return failure{errc::bad_request,
                   "acl.down_policy: \"" + to.down_policy +
                       "\" is not one of allow, deny, extend-cache, async-cache"};
  take_token_ttl(config, to);
  return {};
}

result<void> take_audit(const Config& config, agent_config& out) {
  const auto& from = config.audit();
  if (!from.has_enabled() && !from.sink().empty())
    out.warnings.emplace_back("audit.sink: has no effect without audit.enabled = true");
  if (!from.enabled())
    return {};
  if (from.sink().empty())
    return failure{errc::bad_request, "audit.enabled requires a sink block with a path"};
  std::set paths{std::filesystem::path(config.log_file()).lexically_normal()};
  for (const auto& [name, sink] : from.sink()) {
    const auto key = "audit.sink[" + messages::go_quote(name) + "]: ";
    auto file = audit_file_of(sink);
    if (!file)
      return failure{errc::bad_request, key + file.error().detail};
    if (!paths.insert(std::filesystem::path(file->path).lexically_normal()).second)
      return failure{errc::bad_request, key + "path is also used by log_file or another sink"};
    out.audit_sinks[name] = *std::move(file);
  }
  return {};
}

result<void> take_allowed_networks(const Config& config, agent_config& out) {
  for (const auto& [key, from, to] :
       {std::tuple("http_config.allow_write_http_from",
                   &config.http_config().allow_write_http_from(), &out.http.allow_write_from),
        std::tuple("external_checks.allowed_cidrs", &config.external_checks().allowed_cidrs(),
                   &out.checks.external_targets),
        std::tuple("serf_lan_allowed_cidrs", &config.serf_lan_allowed_cidrs(),
                   &out.gossip_lan.allowed_cidrs),
        std::tuple("serf_wan_allowed_cidrs", &config.serf_wan_allowed_cidrs(),
                   &out.gossip_wan.allowed_cidrs)}) {
    for (auto cidr : *from) {
      cidr.erase(cidr.find_last_not_of(' ') + 1).erase(0, cidr.find_first_not_of(' '));
      if (!to->add(cidr))
        return failure{errc::bad_request, std::string(key) +
                                              ": invalid cidr: " + messages::go_quote(cidr) +
                                              "; expected a block such as \"10.0.0.0/8\""};
    }
  }
  const auto& external = config.external_checks();
  out.checks.external = external.enabled();
  if (!external.has_enabled() && !external.allowed_cidrs().empty())
    return failure{errc::bad_request,
                   "external_checks.allowed_cidrs needs external_checks.enabled"};
  if (external.enabled() && !config.server() && external.allowed_cidrs().empty())
    return failure{errc::bad_request,
                   "external_checks.enabled on a client agent needs external_checks.allowed_cidrs: "
                   "the networks that it may probe"};
  return {};
}

}  // namespace troupe::agent
