#include "actors/mesh/mesh_proxy/balancer_core.hpp"

#include <algorithm>

namespace troupe::actors::mesh_proxy {

void balancer::update(const messages::ProxyUpstream& upstream) {
  splits_ = upstream.splits();
  update(upstream.targets());
}

void balancer::update(const google::protobuf::Map<std::string, messages::ProxyTarget>& targets) {
  auto before = std::exchange(targets_, {});
  for (const auto& [id, given] : targets) {
    if (given.external())  // see settings_core
      continue;
    auto& made = targets_[id];
    made.service = std::make_shared<const service_identity>(
        service_identity{{}, given.datacenter(), given.service(), given.peer().peer()});
    made.sni = given.sni();
    made.spiffe_ids.push_back(given.spiffe_id());
    for (const auto& other : given.other_spiffe_ids())
      made.spiffe_ids.push_back(other);
    if (given.has_peer())
      made.peer_trust_domain = given.peer().trust_domain();
    made.peer_name = given.peer().peer();
    made.connect_timeout = std::chrono::nanoseconds(given.connect_timeout());
    made.is_gateway = !given.mesh_gateway().empty();
    add_weights(given.endpoints(), 1, made);
    const auto& known = before[id].endpoints;
    for (auto& [key, each] : made.endpoints) {
      if (const auto found = known.find(key); found != known.end()) {
        each.health = found->second.health;
        each.credit = found->second.weight == each.weight ? found->second.credit : 0;
      }
    }
  }
}

void balancer::update(const messages::EndpointChange& change,
                      const messages::endpoint_list& removed) {
  const auto found = targets_.find(change.target());
  if (found == targets_.end())
    return;
  // In this order, so that an endpoint with a new weight keeps its ejection.
  add_weights(change.added(), 1, found->second);
  add_weights(removed, -1, found->second);
}

void balancer::add_weights(const messages::endpoint_list& given, std::int64_t sign, target& to) {
  for (const auto& each : given) {
    if (!each.healthy() || each.address().empty() || each.port() <= 0 || each.port() > 65'535)
      continue;
    const auto at =
        to.endpoints.try_emplace({each.address(), static_cast<std::uint16_t>(each.port())}).first;
    at->second.weight += sign * std::max(1, each.weight());
    at->second.credit = 0;
    if (sign > 0)
      at->second.is_standby = each.standby();
    if (at->second.weight <= 0)
      to.endpoints.erase(at);
  }
}

std::shared_ptr<const service_identity> balancer::service_of(const std::string& id) const {
  const auto found = targets_.find(id);
  return found == targets_.end() ? nullptr : found->second.service;
}

dial_plan balancer::plan(const split_list& splits) {
  double total = 0;
  const messages::ProxySplit* last = nullptr;
  for (const auto& split : splits) {
    if (split.weight() > 0) {
      total += split.weight();
      last = &split;
    }
  }
  double point = std::uniform_real_distribution<double>(0, 1)(random_) * total;
  for (const auto& split : splits) {
    point -= std::max(split.weight(), 0.0);
    if (point < 0 || &split == last)
      return {.targets = {split.targets().begin(), split.targets().end()}, .tried = {}};
  }
  return {};
}

std::optional<endpoint_choice> balancer::next(dial_plan& plan, time_point now) {
  for (const auto wanted : {standing::available, standing::ejected, standing::silent}) {
    for (const auto& id : plan.targets) {
      // A large zone that is down must not use up all attempts.
      const bool leaves_zone = tried_in(id, plan).size() > attempts_per_target / 2;
      auto choice = pick(id, plan, now, wanted, leaves_zone);
      if (!choice)
        choice = pick(id, plan, now, wanted, !leaves_zone);
      if (choice) {
        plan.tried.emplace_back(id, choice->address);
        return choice;
      }
    }
  }
  return std::nullopt;
}

bool balancer::has_alternative(const dial_plan& plan) const {
  return std::ranges::any_of(plan.targets, [&](const auto& id) {
    const auto found = targets_.find(id);
    const auto tried = tried_in(id, plan);
    return found != targets_.end() && tried.size() < attempts_per_target &&
           std::ranges::any_of(found->second.endpoints, [&](const auto& each) {
             return each.second.health.at(time_point::min()) != standing::silent &&
                    std::ranges::find(tried, each.first) == tried.end();
           });
  });
}

balancer::standing balancer::endpoint_health::at(time_point now) const {
  if (backoff == 0 || (now >= probe_due && probe.expired()))
    return standing::available;
  return has_timed_out ? standing::silent : standing::ejected;
}

std::vector<balancer::endpoint_key> balancer::tried_in(const std::string& id,
                                                       const dial_plan& plan) {
  std::vector<endpoint_key> tried;
  for (const auto& [target_id, address] : plan.tried) {
    if (target_id == id)
      tried.emplace_back(address.host, address.port);
  }
  return tried;
}

std::optional<endpoint_choice> balancer::pick(const std::string& id, const dial_plan& plan,
                                              time_point now, standing wanted, bool standby) {
  const auto found = targets_.find(id);
  const auto tried = tried_in(id, plan);
  if (found == targets_.end() || tried.size() >= attempts_per_target)
    return std::nullopt;
  auto& from = found->second;
  std::pair<const endpoint_key, endpoint>* best = nullptr;
  std::int64_t total = 0;
  std::uint32_t ties = 0;
  for (auto& each : from.endpoints) {
    auto& [key, candidate] = each;
    if (candidate.is_standby != standby || candidate.health.at(now) != wanted ||
        std::ranges::find(tried, key) != tried.end())
      continue;
    total += candidate.weight;
    candidate.credit += candidate.weight;
    if (best == nullptr || candidate.credit > best->second.credit) {
      best = &each;
      ties = 1;
    } else if (candidate.credit == best->second.credit && random_() % ++ties == 0) {
      best = &each;  // at random, or all proxies would begin with the same endpoint
    }
  }
  if (best == nullptr)
    return std::nullopt;
  best->second.credit -= total;
  std::shared_ptr<void> probe;
  if (auto& health = best->second.health; health.backoff > 0 && wanted == standing::available)
    health.probe = probe = std::make_shared<bool>();
  return endpoint_choice{.target = id,
                         .address = {.host = best->first.first, .port = best->first.second},
                         .sni = from.sni,
                         .spiffe_ids = from.spiffe_ids,
                         .peer_trust_domain = from.peer_trust_domain,
                         .peer_name = from.peer_name,
                         .connect_timeout = from.connect_timeout,
                         .is_gateway = from.is_gateway,
                         .probe = std::move(probe)};
}

void balancer::note_failure(const endpoint_choice& failed, time_point now, bool has_timed_out,
                            const ejection_policy& policy) {
  auto* health = health_of(failed);
  if (health == nullptr)
    return;
  health->has_timed_out = has_timed_out;
  // Attempts that were under way together count as one ejection.
  const bool ejects = health->backoff > 0 ? failed.probe != nullptr
                                          : ++health->failures >= policy.failures &&
                                                may_eject(targets_.at(failed.target), policy);
  if (!ejects)
    return;
  health->backoff = std::clamp(2 * health->backoff, 1, backoff_ceiling);
  health->probe_due = now + health->backoff * policy.base_time;
}

bool balancer::may_eject(const target& from, const ejection_policy& policy) {
  const auto ejected = std::ranges::count_if(
      from.endpoints, [](const auto& each) { return each.second.health.backoff > 0; });
  return 100 * ejected < policy.ejected_percent * std::ssize(from.endpoints) &&
         static_cast<std::int64_t>(random_() % 100) < policy.enforced_percent;
}

void balancer::restore(const endpoint_choice& reached) {
  if (auto* health = health_of(reached))
    *health = {};
}

balancer::endpoint_health* balancer::health_of(const endpoint_choice& choice) {
  const auto found = targets_.find(choice.target);
  if (found == targets_.end())
    return nullptr;
  const auto at = found->second.endpoints.find({choice.address.host, choice.address.port});
  return at == found->second.endpoints.end() ? nullptr : &at->second.health;
}

}  // namespace troupe::actors::mesh_proxy
