#include "actors/agent/registry/port_owners.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace {

struct queued_claim {
  const std::string* id;
  const port_claimant* owner;
  const port_claim* claim;

  claim_by view() const { return {*owner, *claim}; }
  port_conflict conflict_with(const queued_claim& other) const {
    return {*claim, *other.id, forwards_to_own_upstream(view(), other.view())};
  }
};
using claim_queue = std::vector<queued_claim>;

// Among claims that arrive together, hosted proxies come last: only they can be stopped.
void sort_by_seniority(claim_queue& claims, const std::vector<std::string>& earlier) {
  std::map<std::string_view, std::size_t> places;
  for (const auto& id : earlier)
    places.emplace(id, places.size());
  std::ranges::stable_sort(claims, {}, [&places](const queued_claim& each) {
    const auto place = places.find(*each.id);
    return std::tuple(!each.id->empty(), place == places.end() ? places.size() : place->second,
                      each.owner->is_hosted, !each.owner->is_from_file, std::string_view(*each.id));
  });
}

// The claims of each port that a hosted proxy claims. `added` replaces what has the same ID.
std::map<int, claim_queue> queue_claims(const port_owners::claimants& present,
                                        const port_owners::claimants& added,
                                        port_owners::queue_map earlier) {
  std::map<int, claim_queue> by_port;
  const auto add = [&](const port_owners::claimants& from, bool hosted) {
    for (const auto& [id, owner] : from) {
      if (owner.is_hosted != hosted || (&from == &present && added.contains(id)))
        continue;
      for (const auto& claim : owner.claims) {
        if (hosted || by_port.contains(claim.port))
          by_port[claim.port].push_back({&id, &owner, &claim});
      }
    }
  };
  for (const bool hosted : {true, false}) {
    add(present, hosted);
    add(added, hosted);
  }
  for (auto& [port, claims] : by_port)
    sort_by_seniority(claims, earlier[port]);
  return by_port;
}

// Calls `on_conflict(loser, winner)`.
template <class Handler>
void judge_claims(const claim_queue& claims, const Handler& on_conflict) {
  claim_queue open;
  claim_queue granted;
  claim_queue hosted;  // of those; thousands of other services may share one port
  for (const auto& each : claims) {
    const auto& rivals = each.owner->is_hosted ? granted : hosted;
    const auto winner = std::ranges::find_if(rivals, [&each](const queued_claim& other) {
      return other.owner != each.owner &&
             (takes_port(each.view(), other.view()) || takes_port(other.view(), each.view()));
    });
    if (winner == rivals.end() || !each.owner->is_hosted || each.claim->use != port_use::listener)
      open.push_back(each);
    if (winner != rivals.end()) {
      on_conflict(each, *winner);
      continue;
    }
    granted.push_back(each);
    if (each.owner->is_hosted)
      hosted.push_back(each);
  }
  // Being first does not make it safe to forward to another service's port.
  // Only a hosted listener is closed when it loses, so the other losers are protected too.
  for (const auto& each : hosted) {
    for (const auto& other : open) {
      if (exposes_port(each.view(), other.view()) ||
          forwards_to_own_upstream(each.view(), other.view()))
        on_conflict(each, other);
    }
  }
}

}  // namespace

std::string port_conflict::text(bool names_owner) const {
  const auto service = names_owner ? "service " + messages::go_quote(owner) : "another service";
  return fmt::format(
      "cannot {} {}: the port belongs to {}{}",
      claim.use == port_use::target ? "forward to" : "listen on",
      messages::go_quote(messages::host_port(claim.host, std::to_string(claim.port))),
      is_own_upstream ? "an upstream of " : "", owner.empty() ? "the agent" : service);
}

port_owners::port_owners(std::vector<port_claim> agent_listeners, queue_map queues)
    : queues_(std::move(queues)) {
  claimants_[""].claims = std::move(agent_listeners);
}

bool port_owners::concerns_hosted(const port_claimant& claimant) const {
  return claimant.is_hosted || std::ranges::any_of(claimant.claims, [this](const auto& claim) {
           return queues_.contains(claim.port);
         });
}

void port_owners::put(const std::string& id, port_claimant claimant) {
  auto& known = claimants_[id];
  if (known != claimant && (concerns_hosted(known) || concerns_hosted(claimant)))
    is_changed_ = true;
  known = std::move(claimant);
}

void port_owners::remove(const std::string& id) {
  put(id, {});
  claimants_.erase(id);
}

bool port_owners::decide(const id_test& is_incomplete) {
  if (!std::exchange(is_changed_, false))
    return false;
  auto by_port = queue_claims(claimants_, {}, queues_);
  for (auto& [port, queue] : queues_) {
    std::set<std::string_view> present;
    for (const auto& each : by_port[port])
      present.insert(*each.id);
    std::erase_if(queue,
                  [&](const auto& id) { return !present.contains(id) && !is_incomplete(id); });
  }
  conflicts_.clear();
  for (const auto& [port, claims] : by_port) {
    judge_claims(claims, [this](const queued_claim& loser, const queued_claim& winner) {
      conflicts_.emplace(*loser.id, loser.conflict_with(winner));
    });
    auto& queue = queues_[port];
    std::set<std::string> queued(queue.begin(), queue.end());
    for (const auto& each : claims) {
      if (queued.insert(*each.id).second)
        queue.push_back(*each.id);
    }
    if (queue.empty())
      queues_.erase(port);
  }
  return true;
}

std::optional<port_conflict> port_owners::conflict_of(const claimants& added) const {
  std::optional<port_conflict> found;
  if (std::ranges::none_of(added,
                           [this](const auto& each) { return concerns_hosted(each.second); }))
    return found;
  for (const auto& [port, claims] : queue_claims(claimants_, added, queues_)) {
    judge_claims(claims, [&](const queued_claim& loser, const queued_claim& winner) {
      if (found)
        return;
      if (added.contains(*loser.id))
        found = loser.conflict_with(winner);
      else if (added.contains(*winner.id) && !conflicts_.contains(*loser.id))
        found = winner.conflict_with(loser);
    });
  }
  return found;
}

std::set<int> port_owners::claimed_ports() const {
  std::set<int> ports;
  for (const auto& [id, claimant] : claimants_) {
    for (const auto& claim : claimant.claims)
      ports.insert(claim.port);
  }
  return ports;
}

}  // namespace troupe::actors
