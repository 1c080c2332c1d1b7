// One step for each section of the configuration: what was given is taken, else the default that
// stands in agent_config stays. All fail with errc::bad_request.
#pragma once

#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent {

template <class From, class To>
void take(bool given, const From& from, To& to) {
  if (given)
    to = static_cast<To>(from);
}

inline void take_time(bool given, std::int64_t from, duration& to) {
  if (given)
    to = duration(from);
}

// -- agent_config_network.cpp
void take_ports(const messages::Config& config, agent_config& out);
void take_joining(const messages::Config& from, agent_config& to);
void take_encryption(const messages::Config& from, agent_config& to);
messages::result<void> take_exclusion(const messages::Config& from, agent_config& to);
void take_gossip(const messages::GossipConfig& from, gossip_options& to);
void limit_probe_timeouts(agent_config& config);
void take_http(const messages::Config& config, agent_config& out);
messages::result<void> take_limits(const messages::Config& config, agent_config& out);
messages::result<void> take_dns(const messages::Config& config, agent_config& out);

// -- agent_config_grpc.cpp; after the ports, TLS and enrollment
messages::result<void> take_grpc(const messages::Config& from, agent_config& to);

// -- agent_config_security.cpp
messages::result<void> take_acl(const messages::Config& config, agent_config& out);
messages::result<void> take_audit(const messages::Config& config, agent_config& out);
messages::result<void> take_allowed_networks(const messages::Config& config, agent_config& out);

// -- agent_config_servers.cpp
inline constexpr duration raft_base_timeout = 100ms;  // times performance.raft_multiplier
messages::result<void> take_bootstrap(const messages::Config& from, agent_config& to);
messages::result<void> take_autopilot(const messages::Config& config, agent_config& out);
messages::result<void> take_raft(const messages::Config& from, agent_config& to);
messages::result<void> take_replicates(const messages::Config& from, agent_config& to);
messages::result<void> take_saved_snapshots(const messages::Config& given, agent_config& out);

}  // namespace troupe::agent
