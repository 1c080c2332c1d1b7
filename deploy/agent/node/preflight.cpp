#include "deploy/agent/node/preflight.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>

#include "actors/agent/registry/service_validation.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/read_secret.hpp"
#include "deploy/agent/config/agent_files.hpp"
#include "deploy/agent/config/agent_tls_contexts.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/enrollment.hpp"
#include "deploy/agent/node/bootstrap_snapshot.hpp"
#include "deploy/agent/node/consul_state.hpp"
#include "deploy/agent/node/data_checks.hpp"
#include "deploy/agent/node/dns_front.hpp"
#include "deploy/agent/node/gossip_pools.hpp"
#include "deploy/agent/node/host_checks.hpp"
#include "deploy/agent/node/prober_factory.hpp"
#include "deploy/agent/node/snapshot_stores.hpp"
#include "messages/ca/authority.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using messages::result;

messages::failure refused_definition(std::string_view kind, const std::string& name,
                                     const std::string& why) {
  return {messages::errc::bad_request,
          fmt::format("{} {}: {}", kind, messages::go_quote(name), why)};
}

// What the registry would refuse once the agent runs. Returns the checks whose service is not in
// the configuration.
result<std::vector<messages::CheckDefinition>> plan_definitions(agent_config& config) {
  const auto rules = check_rules_of(config);
  const auto ports =
      actors::port_range{config.ports.sidecar_min_port, config.ports.sidecar_max_port};
  const actors::service_plan_context context{
      .node = config.node_name,
      .rules = rules,
      .origin = actors::definition_origin::configuration,
      .sidecar_port =
          [&](const std::string&) { return std::min(ports.min, ports.max) > 0 ? ports.min : 0; },
      .sidecar_ports = ports,
      .hosted_sidecars = config.connect.hosted_sidecars};
  const auto warn = [&config](const auto& planned) {
    config.warnings.insert(config.warnings.end(), planned.warnings.begin(), planned.warnings.end());
  };
  std::map<std::string, messages::NodeService> services;
  for (const auto& each : config.services) {
    const auto plan = plan_service(each, context);
    if (!plan)
      return refused_definition("service", each.name(), plan.error().detail);
    warn(plan->main);
    std::ranges::for_each(plan->main.checks, warn);
    std::ranges::for_each(plan->sidecar, warn);
    services[plan->main.service.id()] = plan->main.service;
    for (const auto& sidecar : plan->sidecar)
      services[sidecar.service.id()] = sidecar.service;
  }
  std::vector<messages::CheckDefinition> unattached;
  for (const auto& each : config.check_definitions) {
    if (const auto valid = actors::validate_lone_check(each, rules); !valid)
      return refused_definition("check", each.name(), valid.error().detail);
    const auto found = services.find(each.service_id());
    const auto* service = found == services.end() ? nullptr : &found->second;
    const auto plan = plan_lone_check(each, service, context);
    if (!plan)
      return refused_definition("check", each.name(), plan.error().detail);
    warn(*plan);
    if (service == nullptr && !each.service_id().empty())
      unattached.push_back(each);
  }
  return unattached;
}

result<void> preflight_definitions(agent_config& config) {
  const auto unattached = plan_definitions(config);
  if (!unattached)
    return unattached.error();
  for (const auto& each : *unattached)
    config.warnings.push_back(fmt::format(
        "check {}: the agent will not start unless service {} was registered through the API",
        messages::go_quote(each.name()), messages::go_quote(each.service_id())));
  return {};
}

result<void> preflight_checked_services(agent_config& config) {
  const auto unattached = plan_definitions(config);
  const auto stored = unattached ? stored_service_ids(config.data_dir) : unattached.error();
  if (!stored)
    return stored.error();
  for (const auto& each : *unattached) {
    if (!stored->contains(each.service_id()))
      return refused_definition(
          "check", each.name(),
          "ServiceID " + messages::go_quote(each.service_id()) + " does not exist");
  }
  return {};
}

result<void> preflight_paths(agent_config& config) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (fs::exists(config.data_dir, ignored) && !fs::is_directory(config.data_dir, ignored))
    return messages::failure{
        messages::errc::bad_request,
        "data_dir " + messages::go_quote(config.data_dir) + " is not a directory"};
  if (fs::is_directory(config.pid_file, ignored))
    return messages::failure{messages::errc::bad_request,
                             "Could not write pid file " + config.pid_file + ": it is a directory"};
  const std::vector<std::pair<const char*, std::string>> files{{"log_file", config.log_file},
                                                               {"pid_file", config.pid_file}};
  for (const auto& [key, file] : files) {
    const auto directory = fs::path(file).parent_path();
    if (!directory.empty() && !fs::is_directory(directory, ignored))
      config.warnings.push_back(
          fmt::format("{}: the directory {} does not exist; the agent will not start without it",
                      key, directory.string()));
  }
  return {};
}

result<void> preflight_socket_owner(agent_config& config) {
  const auto is_name = [](const std::string& text) {
    return !std::ranges::all_of(text, messages::is_digit);
  };
  const auto& [user, group, mode] = config.unix_sockets;
  if (is_name(user) && ::getpwnam(user.c_str()) == nullptr)
    config.warnings.push_back("unix_sockets.user: this host has no user " +
                              messages::go_quote(user));
  if (is_name(group) && ::getgrnam(group.c_str()) == nullptr)
    config.warnings.push_back("unix_sockets.group: this host has no group " +
                              messages::go_quote(group));
  return {};
}

// A token file may be installed later, and auto_encrypt may get its servers from -retry-join.
result<void> preflight_enrollment(agent_config& config) {
  std::error_code ignored;
  const bool may_recover =
      config.server &&
      std::filesystem::exists(credential_files(config.data_dir).configuration, ignored);
  if (!has_to_enroll(config) || may_recover)
    return {};
  auto valid = check_enrollment(config);
  if (valid || (config.enrollment.by_token && valid.error().code != messages::errc::io))
    return valid;
  config.warnings.push_back("the agent will not start as configured: " + valid.error().detail);
  return {};
}

// Sends no request.
result<void> preflight_snapshots(agent_config& config) {
  if (!config.server || config.saved_snapshots.s3.bucket.empty())
    return {};
  const auto schedule = open_schedule(config.saved_snapshots, config.data_dir, -1);
  return schedule ? result<void>() : schedule.error();
}

// The first leader would log the same, and create the CA without these settings.
result<void> preflight_ca(agent_config& config) {
  namespace certificates = messages::certificates;
  if (!config.server || config.connect_ca.ByteSizeLong() == 0)
    return {};
  const auto now_ns = actors::unix_now_ns();
  messages::CaConfiguration wanted;
  *wanted.mutable_config() = config.connect_ca;
  const auto root = certificates::first_root(config.connect_ca, "", now_ns / 1'000'000'000);
  const auto update = root ? certificates::plan_update(*root, {}, wanted, now_ns)
                           : result<messages::CaUpdate>(root.error());
  if (!update)
    config.warnings.push_back("connect.ca_config: will not be applied: " + update.error().detail);
  return {};
}

result<agent_config> preflight_merged(messages::Config given, std::vector<std::string> skipped,
                                      consul_state found) {
  if (auto completed = with_what_agents_share(given))
    given = *std::move(completed);
  else
    skipped.push_back(completed.error().detail);
  auto config = make_agent_config(std::move(given), false);
  if (!config)
    return config;
  config->warnings.insert(config->warnings.begin(), skipped.begin(), skipped.end());
  for (const auto& valid :
       {config->validate(), dns_front::check(*config), gossip_pools::check(*config)}) {
    if (!valid)
      return valid.error();
  }
  if (config->server && found == consul_state::refused) {
    if (const auto empty = check_consul_state(config->data_dir, comparable_snapshot(*config));
        !empty)
      return empty.error();
  }
  for (const auto step : {preflight_definitions, preflight_paths, preflight_socket_owner,
                          preflight_enrollment, preflight_snapshots, preflight_ca}) {
    if (const auto valid = step(*config); !valid)
      return valid.error();
  }
  if (const auto valid = validate_tls_files(*config, config->warnings); !valid)
    return valid.error();
  return config;
}

}  // namespace

result<agent_config> preflight(const std::vector<std::string>& paths, const std::string& format,
                               consul_state found) {
  std::vector<std::string> skipped;
  const auto sources = read_config_files(paths, format, skipped);
  if (!sources)
    return sources.error();
  return build_from_sources(*sources, actors::read_secret, [&](messages::Config given) {
    return preflight_merged(std::move(given), skipped, found);
  });
}

result<void> preflight_start(agent_config config) {
  if (auto valid = preflight_lists(config); !valid)
    return valid;
  if (const auto tls = load_tls_contexts(config, config.resolved_tls, config.data_dir); !tls)
    return tls.error();
  config.warnings.clear();
  for (const auto step : {preflight_paths, preflight_enrollment, preflight_snapshots}) {
    if (auto valid = step(config); !valid)
      return valid;
  }
  if (!config.warnings.empty())
    return messages::failure{messages::errc::bad_request, config.warnings.front()};
  for (const auto check : {check_host_access, check_data_files}) {
    if (auto valid = check(config); !valid)
      return valid;
  }
  return preflight_checked_services(config);
}

result<void> preflight_lists(agent_config config) {
  for (const auto& valid : {dns_front::check(config), gossip_pools::check(config)}) {
    if (!valid)
      return valid;
  }
  return preflight_definitions(config);
}

}  // namespace troupe::agent
