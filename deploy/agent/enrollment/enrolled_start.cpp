#include "deploy/agent/enrollment/enrolled_start.hpp"

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "actors/system/target_url.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/enrollment/bootstrap_marker.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/enrollment/server_addresses.hpp"
#include "deploy/agent/enrollment/server_search.hpp"
#include "messages/network/host_port.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

bool has_raft_log(const storage::data_directory& directory) {
  std::error_code ignored;
  return fs::exists(directory.log(), ignored);
}

// The first server of a datacenter has no token by which it could join that datacenter again.
bool is_first_server(const agent_config& config) {
  const auto token = configured_join_token(config);
  return config.server && (!config.enrollment.by_token || (token && token->federation));
}

bool has_nothing_to_start_from(const agent_config& config,
                               const storage::data_directory& directory) {
  const credential_files files(directory.path());
  std::error_code ignored;
  return !config.bootstrap && config.bootstrap_expect == 0 && !has_raft_log(directory) &&
         config.resolved_tls.internal.cert_file.empty() &&
         !fs::exists(files.certificate, ignored) && !fs::exists(files.ca, ignored);
}

// Whether the server bootstraps by its marker.
result<bool> check_first_server(const agent_config& config,
                                const storage::data_directory& directory) {
  if (!is_first_server(config))
    return false;
  const auto marked = claim_bootstrap_marker(config);
  if (marked && *marked)
    return config.bootstrap_expect == 0;
  if (!has_nothing_to_start_from(config, directory))
    return false;
  const auto token = configured_join_token(config);
  const std::string rebuild =
      token && token->federation
          ? "run `troupe secure federate -rebuild " + config.datacenter + "` in the primary."
          : "start this one once with -bootstrap.";
  return failure{
      errc::conflict,
      (marked ? std::string() : marked.error().detail + "\n") + "This server has no data in " +
          config.data_dir + ", and will not bootstrap a second cluster.\n" +
          "To rejoin the datacenter, run `troupe secure token -server` on a running server, then "
          "run the printed join command on this node.\n"
          "If the datacenter has no other server, " +
          rebuild};
}

void renew_server_certificate(const agent_config& config) {
  const auto ca = config.server ? load_local_ca(config.data_dir) : std::nullopt;
  if (!ca)
    return;
  if (const auto renewed = renew_with_local_ca(config, *ca); !renewed)
    actors::log::error("agent: failed to renew the server certificate: {}", renewed.error().detail);
}

// Returns whether the agent has enrolled.
result<bool> enroll_if_needed(const agent_config& config, const storage::data_directory& directory,
                              const enrollment_pause& wait) {
  const bool has_new_token = has_unused_join_token(config);
  std::error_code ignored;
  // Such a server may find the CA in its state, and the others may need its vote.
  const bool may_recover = config.server && has_raft_log(directory) && !has_new_token &&
                           fs::exists(credential_files(directory.path()).configuration, ignored);
  if (has_to_enroll(config) && !may_recover) {
    const auto enrolled = enroll(config, wait);
    return enrolled ? result<bool>(true) : enrolled.error();
  }
  if (!has_new_token)
    return false;
  bool is_stopped = false;
  const auto enrolled = enroll_once(config, [&](std::chrono::milliseconds pause) {
    is_stopped = !wait(pause);
    return !is_stopped;
  });
  if (is_stopped)
    return failure{errc::unavailable, "the agent was stopped while it enrolled"};
  if (!enrolled)
    actors::log::warn(
        "agent: failed to enroll with the new join token; keeping the current certificate until "
        "the next start: {}",
        enrolled.error().detail);
  return enrolled.has_value();
}

// Rebuilt servers are found where the agent would enroll. Those entries name the RPC port.
void add_enrollment_servers(agent_config& config) {
  auto& lan = config.retry_join;
  auto port = std::to_string(config.ports.serf_lan);
  const auto joined = lan.empty() ? std::string() : lan.front();
  if (const auto known = actors::split_host_port(joined); known && is_ip_endpoint(joined))
    port = known->port;
  for (const auto& each : config.enrollment.servers) {
    const bool is_discovery = cloud_join::is_cloud_entry(each) || each.starts_with(asks_program);
    if (!is_discovery && each.find('=') != std::string::npos)
      continue;  // misspelt, and may hold credentials that a failed join would log
    auto entry = is_discovery ? each : messages::host_port(host_of_address(each), port);
    if (std::ranges::find(lan, entry) == lan.end())
      lan.push_back(std::move(entry));
  }
}

void add_remembered_servers(agent_config& config) {
  const credential_files files(config.data_dir);
  auto& lan = config.retry_join;
  const bool joins_nobody = lan.empty();
  lan = with_remembered_servers(std::move(lan), files.servers);
  if (!config.server)
    add_enrollment_servers(config);
  // Joining itself succeeds, so the first server is ready without the others, as it was before
  // they came.
  if (joins_nobody && config.server && !lan.empty())
    lan.push_back(
        messages::host_port(config.advertise_addr, std::to_string(config.ports.serf_lan)));
  if (auto& wan = config.retry_join_wan;
      config.server && config.primary_datacenter != config.datacenter)
    wan = with_remembered_servers(std::move(wan), files.primary_servers);
}

// Not fatal, since a server can recreate most of them. Later errors show only the symptoms.
void log_unreadable_credentials(const fs::path& folder) {
  const auto report = [](const failure& why) {
    actors::log::error("agent: continuing without unreadable credentials: {}", why.detail);
  };
  std::error_code error;
  for (fs::directory_iterator file(folder, error), end; !error && file != end;
       file.increment(error)) {
    std::error_code unknown;
    if (!file->is_regular_file(unknown) && !unknown)
      continue;
    if (const auto text = storage::read_if_present(file->path()); !text)
      report(text.error());
  }
  if (error && error != std::errc::no_such_file_or_directory)
    report(storage::file_failure(error.value(), "reading", folder));
}

}  // namespace

result<agent_config> prepare_enrolled_start(agent_config config, const enrollment_pause& wait) {
  if (!config.enrollment.wanted || config.dev)
    return config;
  // Held meanwhile: nobody else starts on the same data.
  const auto directory = storage::data_directory::open(config.data_dir);
  if (!directory)
    return directory.error();
  log_unreadable_credentials(credential_files(config.data_dir).folder);
  if (auto imported = config.server ? import_new_ca(config.data_dir) : result<void>(); !imported)
    return imported.error();
  const auto bootstraps = check_first_server(config, *directory);
  if (!bootstraps)
    return bootstraps.error();
  if (config.bootstrap && !is_first_server(config) && has_to_enroll(config))
    actors::log::warn(
        "agent: -bootstrap cannot rebuild a datacenter from a join token, which needs a running "
        "server; use the first server's configuration, as "
        "reference/recovery.md#rebuild-a-secured-datacenter in the manual describes, or for a "
        "secondary datacenter run `troupe secure federate -rebuild` in the primary");
  renew_server_certificate(config);
  const auto enrolled = enroll_if_needed(config, *directory, wait);
  if (!enrolled)
    return enrolled.error();
  if (*enrolled) {
    // What agents share is part of the configuration from now on.
    auto completed = parse_agent_command_line(config.arguments);
    if (!completed)
      return completed;
    config = *std::move(completed);
    renew_server_certificate(config);  // a federation token yields only the CA
  }
  if (config.bootstrap && has_raft_log(*directory))
    config.warnings.emplace_back(
        "this server would bootstrap a second cluster if it lost its data directory: remove "
        "-bootstrap, and set bootstrap_expect = 0 in troupe.secure.hcl");
  config.bootstrap = config.bootstrap || *bootstraps;
  if (remembers_servers(config))
    add_remembered_servers(config);
  return config;
}

}  // namespace troupe::agent
