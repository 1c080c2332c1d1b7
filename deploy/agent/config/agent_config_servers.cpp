// What servers are told of their election, their log, each other and the copies that they make.
#include <string>
#include <utility>

#include "deploy/agent/config/agent_config_take.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

using messages::Config;
using messages::errc;
using messages::failure;
using messages::result;

result<void> take_bootstrap(const Config& from, agent_config& to) {
  take(from.has_read_replica(), from.read_replica(), to.read_replica);
  const auto expect = from.bootstrap_expect();
  if (expect < 0)
    return failure{errc::bad_request, "bootstrap_expect cannot be " + std::to_string(expect) +
                                          ". Must be greater than or equal to zero"};
  if (expect > 0 && to.dev)
    return failure{errc::bad_request, "'bootstrap_expect > 0' not allowed in dev mode"};
  if (expect > 0 && to.bootstrap)
    return failure{errc::bad_request,
                   "'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive"};
  if (expect > 0 && !to.server)
    return failure{errc::bad_request, "'bootstrap_expect > 0' requires 'server = true'"};
  if (from.disposable_data() && !to.server)
    to.warnings.emplace_back("disposable_data has no effect on a client agent: set it on servers");
  const auto& snapshot = from.bootstrap_snapshot();
  if (snapshot.path().empty() &&
      (snapshot.has_from_datacenter() || snapshot.accept_loss_size() > 0))
    to.warnings.emplace_back("bootstrap_snapshot has no effect without its path");
  if (!snapshot.path().empty() && (!to.server || to.read_replica))
    return failure{errc::bad_request, "'bootstrap_snapshot' requires a voting server"};
  if (expect == 1) {
    to.bootstrap = true;
    to.warnings.emplace_back("BootstrapExpect is set to 1; this is the same as Bootstrap mode.");
    return {};
  }
  if (expect == 2)
    to.warnings.emplace_back(
        "bootstrap_expect = 2: a cluster of 2 servers has no failure tolerance; use 3 or 5");
  else if (expect > 0 && expect % 2 == 0)
    to.warnings.emplace_back(
        "bootstrap_expect is even number: one server fewer has the same failure tolerance; use an "
        "odd number");
  to.bootstrap_expect = static_cast<std::uint32_t>(expect);
  return {};
}

result<void> take_autopilot(const Config& config, agent_config& out) {
  const auto& from = config.autopilot();
  auto& to = out.autopilot;
  for (const auto& [name, value] : {std::pair("max_trailing_logs", from.max_trailing_logs()),
                                    std::pair("min_quorum", from.min_quorum())}) {
    if (value < 0)
      return failure{errc::bad_request, "autopilot." + std::string(name) + " cannot be " +
                                            std::to_string(value) +
                                            ". Must be greater than or equal to zero"};
  }
  take(from.has_cleanup_dead_servers(), from.cleanup_dead_servers(), to.cleanup_dead_servers);
  take_time(from.has_last_contact_threshold(), from.last_contact_threshold(),
            to.last_contact_threshold);
  if (from.has_max_trailing_logs())
    to.max_trailing_logs = static_cast<std::uint64_t>(from.max_trailing_logs());
  if (from.has_min_quorum())
    to.min_quorum = static_cast<std::uint32_t>(from.min_quorum());
  take_time(from.has_server_stabilization_time(), from.server_stabilization_time(),
            to.server_stabilization_time);
  take(from.has_redundancy_zone_tag(), from.redundancy_zone_tag(), to.redundancy_zone_tag);
  take(from.has_disable_upgrade_migration(), from.disable_upgrade_migration(),
       to.disable_upgrade_migration);
  take(from.has_upgrade_version_tag(), from.upgrade_version_tag(), to.upgrade_version_tag);
  return {};
}

result<void> take_raft(const Config& from, agent_config& to) {
  int multiplier = 5;
  take(from.performance().has_raft_multiplier(), from.performance().raft_multiplier(), multiplier);
  if (multiplier < 1 || multiplier > 10)
    return failure{errc::bad_request, "performance.raft_multiplier cannot be " +
                                          std::to_string(multiplier) +
                                          ". Must be between 1 and 10"};
  // Consul's seconds allow for a disk and a network far slower than today's; servers here notice
  // within a second at the default multiplier that their leader is gone.
  const raft_timing base =
      to.dev ? raft_timing{35ms, 52ms} : raft_timing{raft_base_timeout, raft_base_timeout};
  to.raft.timing = {base.heartbeat_timeout * multiplier, base.election_timeout * multiplier};
  take(from.raft_snapshot_threshold() != 0, from.raft_snapshot_threshold(),
       to.raft.snapshots.threshold_entries);
  take_time(from.has_raft_snapshot_interval(), from.raft_snapshot_interval(),
            to.raft.snapshots.interval_min);
  if (from.state_check_interval() < 0)
    return failure{errc::bad_request, "state_check_interval cannot be negative; 0 turns it off"};
  take_time(from.has_state_check_interval(), from.state_check_interval(),
            to.raft.state_check_interval);
  // 0: the default, as Consul has it.
  take(from.raft_trailing_logs() != 0, from.raft_trailing_logs(),
       to.raft.snapshots.trailing_entries);
  const auto& performance = from.performance();
  take_time(performance.has_leave_drain_time(), performance.leave_drain_time(),
            to.leave_drain_time);
  take_time(performance.has_rpc_hold_timeout(), performance.rpc_hold_timeout(),
            to.rpc_hold_timeout);
  return {};
}

result<void> take_replicates(const Config& from, agent_config& to) {
  for (int i = 0; i < from.replicate_size(); ++i) {
    const auto& block = from.replicate(i);
    const auto wrong = [i](const std::string& why) {
      return failure{errc::bad_request, "replicate[" + std::to_string(i) + "]: " + why};
    };
    const auto other = messages::folded(block.datacenter());
    if (other.empty() || other == to.datacenter)
      return wrong("datacenter must differ from the local datacenter");
    const auto direction = messages::folded(block.direction());
    if (!direction.empty() && direction != "from" && direction != "to")
      return wrong("direction must be \"from\" or \"to\", not \"" + block.direction() + "\"");
    const bool comes_here = direction != "to";
    to.replicate.push_back({.from = comes_here ? other : to.datacenter,
                            .to = comes_here ? to.datacenter : other,
                            .prefix = block.prefix()});
  }
  if (!to.replicate.empty() && !to.server)
    to.warnings.emplace_back(
        "replicate: has no effect on a client agent: only servers replicate keys");
  return {};
}

result<void> take_saved_snapshots(const Config& given, agent_config& out) {
  if (!given.has_snapshots())
    return {};
  if (!out.server)
    out.warnings.emplace_back(
        "snapshots: has no effect on a client agent: only servers save snapshots");
  return take_snapshots(given.snapshots(), out.saved_snapshots);
}

}  // namespace troupe::agent
