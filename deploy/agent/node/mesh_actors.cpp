#include "deploy/agent/node/mesh_actors.hpp"

#include <optional>
#include <utility>

#include <caf/send.hpp>

#include "actors/mesh/mesh_proxy/host/host_directory.hpp"
#include "actors/mesh/mesh_proxy/host/hosted_sidecars_actor.hpp"
#include "actors/mesh/proxy_config/proxy_configs_actor.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/node/node_parts.hpp"

namespace troupe::agent {

namespace {

std::optional<bool> configured_default_allow(const agent_config& config) {
  if (!config.default_intention_policy.empty())
    return config.default_intention_policy == "allow";
  if (!config.server)
    return std::nullopt;
  return !config.acl.enabled || config.acl.default_policy == "allow";
}

// As the main process of a container, the agent takes all others with it.
bool ends_its_container() {
  const auto init = ::getppid() == 1 ? storage::read_small_file("/proc/1/comm") : "";
  return ::getpid() == 1 || init == "tini\n" || init == "docker-init\n" || init == "dumb-init\n";
}

std::chrono::milliseconds orphan_timeout_of(const agent_config& config) {
  if (config.dev || config.data_dir.empty())
    return {};
  return std::chrono::duration_cast<std::chrono::milliseconds>(
      config.connect.hosted_sidecars_timeout);
}

void end_sidecar_hosts(const std::filesystem::path& data_dir, bool keeps_configurations) {
  const actors::mesh_proxy::host_directory hosts(data_dir);
  if (const auto ended = keeps_configurations ? hosts.stop_hosts() : hosts.clear(); !ended)
    actors::log::error("connect: cannot stop the hosted sidecars: {}", ended.error().detail);
}

}  // namespace

std::function<void(messages::LocalProxies)> proxy_reporter(shared_mesh_actors mesh) {
  return [mesh = std::move(mesh)](messages::LocalProxies changes) {
    const auto to = mesh->load();
    if (!to)
      return;
    caf::anon_send(to->configs, changes);
    if (to->hosted)
      caf::anon_send(to->hosted, std::move(changes));
  };
}

void agent_actors::start_mesh() {
  // The last thread has the request cache, which works at the same moments.
  const auto configs =
      actors::proxy_config::start(host.context.on(*host.threads.back()),
                                  {.dns_domains = {config.domain, config.alt_domain},
                                   .address = config.advertise_addr,
                                   .locality = config.node_locality(),
                                   .merges_central_config = config.enable_central_service_config,
                                   .default_allow = configured_default_allow(config),
                                   .cache = rpc.cache,
                                   .leaves = leaves,
                                   .registry = registry});
  mesh_actors started{caf::actor_cast<caf::actor>(configs), nullptr};
  if (config.connect.hosted_sidecars) {
    sidecar_thread = std::make_unique<actors::io_thread>(*host.system);
    sidecar_thread->start("sidecars");
    started.hosted = caf::actor_cast<caf::actor>(actors::mesh_proxy::start(
        host.context.on(*sidecar_thread), {.configs = configs,
                                           .cache = rpc.cache,
                                           .registry = registry,
                                           .data_dir = data.directory->path(),
                                           .orphan_timeout = orphan_timeout_of(config),
                                           .status = &hosting}));
  } else {
    end_sidecar_hosts(data.directory->path(), false);
  }
  mesh->store(std::make_shared<const mesh_actors>(std::move(started)));
}

void agent_actors::release_sidecar_hosts() {
  if (!std::exchange(sidecar_thread, nullptr))
    return;
  if (is_leaving || orphan_timeout_of(config).count() == 0)
    end_sidecar_hosts(data.directory->path(), !hosting.is_retiring);
}

void node::retire_sidecars() {
  auto& hosting = parts_->local.hosting;
  const bool has_sidecars = hosting.has_sidecars;
  hosting.is_retiring = true;
  if (!has_sidecars)
    return;
  actors::log::info("connect: waiting for the connections of hosted sidecars to end");
  poll_until(*parts_->host.system, actors::mesh_proxy::hosted_drain_timeout,
             [&] { return hosting.has_drained.load(); });
}

bool node::has_lasting_sidecars() const {
  return parts_->local.hosting.has_sidecars && orphan_timeout_of(config()).count() > 0 &&
         !ends_its_container();
}

}  // namespace troupe::agent
