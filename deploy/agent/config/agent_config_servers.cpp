// What servers are told of their election, their log, each other and the copies that they make.
#include <string>
#include <utility>

#include "deploy/agent/config/agent_config_steps.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

result<void> take_bootstrap(agent_config& to) {
  const auto expect = to.bootstrap_expect;
  if (!to.server && !to.source.has_bootstrap())  // the default of -dev is for a server
    to.bootstrap = false;
  if (expect > 0 && to.dev)
    return failure{errc::bad_request, "'bootstrap_expect > 0' not allowed in dev mode"};
  if (expect > 0 && to.bootstrap)
    return failure{errc::bad_request,
                   "'bootstrap_expect > 0' and 'bootstrap = true' are mutually exclusive"};
  if (expect > 0 && !to.server)
    return failure{errc::bad_request, "'bootstrap_expect > 0' requires 'server = true'"};
  if (to.disposable_data && !to.server)
    to.warnings.emplace_back(
        "disposable_data = true has no effect on a client agent: set it on servers");
  to.disposable_data |= to.dev;
  const auto& snapshot = to.source.bootstrap_snapshot();
  if (snapshot.path().empty() &&
      (snapshot.has_from_datacenter() || snapshot.accept_loss_size() > 0 || snapshot.has_filter()))
    to.warnings.emplace_back("bootstrap_snapshot has no effect without its path");
  if (!snapshot.path().empty() && (!to.server || to.read_replica))
    return failure{errc::bad_request, "'bootstrap_snapshot' requires a voting server"};
  if (expect == 1) {
    to.bootstrap = true;
    to.bootstrap_expect = 0;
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

  return {};
}

result<void> take_replicates(agent_config& to) {
  for (std::size_t i = 0; i < to.replicate.size(); ++i) {
    const auto& block = to.replicate[i];
    const auto wrong = [i](const std::string& why) {
      return failure{errc::bad_request, "replicate[" + std::to_string(i) + "]: " + why};
    };
    const auto& other = block.datacenter;
    if (other.empty() || other == to.datacenter)
      return wrong("datacenter must differ from the local datacenter");
    const auto& direction = block.direction;
    if (direction != "from" && direction != "to")
      return wrong("direction must be \"from\" or \"to\", not \"" + direction + "\"");
    const bool comes_here = direction != "to";
    to.replications.push_back({.from = comes_here ? other : to.datacenter,
                               .to = comes_here ? to.datacenter : other,
                               .prefix = block.prefix});
  }
  if (!to.replicate.empty() && !to.server)
    to.warnings.emplace_back(
        "replicate: has no effect on a client agent: only servers replicate keys");
  return {};
}

result<void> take_saved_snapshots(agent_config& to) {
  if (!to.source.has_snapshots())
    return {};
  if (!to.server)
    to.warnings.emplace_back(
        "snapshots: has no effect on a client agent: only servers save snapshots");
  if (!to.source.snapshots().aws_storage().has_s3_region())
    take_aws_region(to.snapshots.aws_storage.s3_region);
  return take_snapshots(to.snapshots, to.saved_snapshots);
}

}  // namespace troupe::agent
