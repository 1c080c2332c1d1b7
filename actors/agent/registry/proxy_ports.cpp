#include "actors/agent/registry/proxy_ports.hpp"

#include <algorithm>

#include "actors/agent/registry/sidecar.hpp"
#include "messages/mesh/central_config.hpp"

namespace troupe::actors {

namespace m = messages;

namespace {

// A proxy that is not hosted goes on running. Central ports are known later than all others, so
// losing one does not show that it came second.
bool makes_critical(const m::NodeService& registered, int lost_port) {
  const auto own = claimant_of(registered, [](const std::string&) { return true; });
  return own.is_hosted || std::ranges::count(own.claims, lost_port, &port_claim::port) != 0;
}

std::string sidecar_id_in(const m::ServiceDefinition& parent) {
  return sidecar_id_of(parent.id().empty() ? parent.name() : parent.id());
}

bool has_automatic_port(const m::ServiceDefinition& parent) {
  return parent.connect().has_sidecar_service() && needs_sidecar_port(parent);
}

std::set<int> explicit_ports(const m::ConfiguredDefinitions& all) {
  std::set<int> ports;
  for (const auto& parent : all.services()) {
    for (const auto* each : {&parent, &parent.connect().sidecar_service()}) {
      ports.insert(each->port());
      for (const auto& upstream : each->proxy().upstreams())
        ports.insert(upstream.local_bind_port());
    }
  }
  return ports;
}

}  // namespace

void proxy_ports::note_service(const local_state& state, const std::string& id) {
  const auto found = state.services().find(id);
  if (found == state.services().end() || !m::is_hosted(found->second.service))
    sidecar_problems_.erase(id);
  if (found == state.services().end())
    return owners_.remove(id);
  auto claimant = claimant_of(found->second.service, is_local_address_);
  claimant.is_from_file = found->second.origin == definition_origin::configuration;
  claimant.credential = found->second.credential;
  owners_.put(id, std::move(claimant));
}

void proxy_ports::note_sidecar_problems(const local_state& state, const m::RegistryNotice& report) {
  for (const auto& [id, problem] : report.sidecar_problems()) {
    const auto* service = state.find_service(id);
    if (problem.empty() || service == nullptr || !m::is_hosted(*service))
      sidecar_problems_.erase(id);
    else
      sidecar_problems_[id] = problem;
  }
}

std::optional<port_conflict> proxy_ports::conflict_of(const local_state& state,
                                                      const service_plan& plan) const {
  port_owners::claimants added;
  const auto add = [&](const planned_service& planned) {
    auto& claimant = added[planned.service.id()];
    claimant = claimant_of(state.with_central_config(planned.service), is_local_address_);
    claimant.credential = {.token = planned.token};
  };
  add(plan.main);
  for (const auto& sidecar : plan.sidecar)
    add(sidecar);
  return owners_.conflict_of(added);
}

// Those that had a port choose first.
std::map<std::string, int> proxy_ports::assign_sidecar_ports(
    const local_state& state, const m::ConfiguredDefinitions& all,
    const std::map<std::string, int>& previous) const {
  std::map<std::string, int> assigned;
  auto reserved = explicit_ports(all);
  reserved.merge(owners_.claimed_ports());
  for (const bool had_port : {true, false}) {
    for (const auto& parent : all.services()) {
      const auto id = sidecar_id_in(parent);
      if (!has_automatic_port(parent) || assigned.contains(id) || previous.contains(id) != had_port)
        continue;
      assigned[id] = state.sidecar_port(id, reserved, had_port ? previous.at(id) : 0);
      reserved.insert(assigned[id]);
    }
  }
  return assigned;
}

bool proxy_ports::decide(const local_state& state, bool central_service_config) {
  const auto lacks_central_config = [&](const std::string& id) {
    const auto found = state.proxies().find(id);
    return central_service_config && found != state.proxies().end() && !found->second.central;
  };
  return owners_.decide(lacks_central_config);
}

proxy_ports::problem_map proxy_ports::take_problems(const local_state& state,
                                                    const problem_map& overrides) {
  auto problems = sidecar_problems_;
  for (const auto& [id, conflict] : owners_.conflicts()) {
    if (makes_critical(state.registered_service(id), conflict.claim.port))
      problems[id] = conflict.text(true);
  }
  for (const auto& [id, problem] : overrides)
    problems[id] = problem;
  for (const auto& id : std::exchange(with_problem_, {}))
    problems.try_emplace(id);
  for (const auto& [id, problem] : problems) {
    if (!problem.empty())
      with_problem_.insert(id);
  }
  return problems;
}

}  // namespace troupe::actors
