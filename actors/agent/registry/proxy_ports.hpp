// Decides which ports this node's services and proxies get, and which of them cannot serve. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/agent/registry/local_state.hpp"
#include "actors/agent/registry/port_owners.hpp"

namespace troupe::actors {

class proxy_ports {
 public:
  using problem_map = std::map<std::string, std::string>;  // by service ID

  // `queues`: of the agent's previous run.
  proxy_ports(std::vector<port_claim> agent_listeners, port_owners::queue_map queues,
              local_address_test is_local_address)
      : owners_(std::move(agent_listeners), std::move(queues)),
        is_local_address_(std::move(is_local_address)) {}

  // The service was registered, changed or removed.
  void note_service(const local_state& state, const std::string& id);
  void note_sidecar_problems(const local_state& state, const messages::RegistryNotice& report);

  // Why the plan cannot be registered.
  std::optional<port_conflict> conflict_of(const local_state& state,
                                           const service_plan& plan) const;
  // The automatic ports of configured sidecars. `previous`: the last result, also of an earlier
  // run.
  std::map<std::string, int> assign_sidecar_ports(const local_state& state,
                                                  const messages::ConfiguredDefinitions& all,
                                                  const std::map<std::string, int>& previous) const;

  // Brings owners() up to date; false if no change concerned them.
  bool decide(const local_state& state, bool central_service_config);
  const port_owners& owners() const { return owners_; }
  // Every present problem, and an empty text for each that is over since the last call. `overrides`
  // take precedence over a service's other problems.
  problem_map take_problems(const local_state& state, const problem_map& overrides);

 private:
  port_owners owners_;
  local_address_test is_local_address_;
  problem_map sidecar_problems_;        // as the hosted ones report them
  std::set<std::string> with_problem_;  // services that have the check of a problem
};

}  // namespace troupe::actors
