#include "actors/rpc/router/next_server.hpp"

#include <algorithm>
#include <utility>

#include "actors/cluster_view/seen_state.hpp"

namespace troupe::actors::router {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr std::chrono::seconds avoided_for{5};

}  // namespace

result<next_stop> next_server::find(bool leader_only, bool may_relay, time_point now) {
  if (!others_.find)
    return nobody_known();
  if (is_client_) {
    auto next = find_for_client(leader_only, now);
    return next ? result<next_stop>(std::move(*next)) : nobody_known();
  }
  if (leads_->leads())
    return next_stop{.id = {}, .to_the_leader = true};
  const auto leader = leads_->leader();
  if (auto relay = leader && may_relay ? relay_to(*leader, now) : std::nullopt)
    return *std::move(relay);
  auto id = leader ? *leader : leads_->seen().relay();
  auto router = leader || may_relay || !leader_only ? others_.find(id) : std::nullopt;
  if (!router)
    return nobody_known();
  return next_stop{std::move(id), std::move(*router), leader || !leader_only};
}

result<next_stop> next_server::find_in(const std::string& datacenter,
                                       const std::vector<std::string>& tried, time_point now) {
  const auto ids = others_.of ? others_.of(datacenter) : std::nullopt;
  if (!ids)
    return failure{errc::no_path, {}};
  for (const auto& id : *ids) {
    if (std::find(tried.begin(), tried.end(), id) != tried.end() || is_avoided(id, now))
      continue;
    if (auto router = others_.find(id))
      return next_stop{id, std::move(*router)};
  }
  // The rest have failed lately, but perhaps only by refusing a request.
  for (const auto& id : *ids) {
    if (std::find(tried.begin(), tried.end(), id) != tried.end())
      continue;
    if (auto router = others_.find(id))
      return next_stop{id, std::move(*router)};
  }
  return failure{errc::no_server, {}};
}

std::optional<next_stop> next_server::find_for_client(bool leader_only, time_point now) {
  if (leader_only && believed_leader_ && !believed_leader_->empty()) {
    if (auto relay = relay_to(*believed_leader_, now)) {
      believed_leader_.reset();  // so that the next request learns of a new leader
      return relay;
    }
    if (auto router = others_.find(*believed_leader_))
      return next_stop{*believed_leader_, std::move(*router), true};
  }
  auto next = any_server(now);
  if (next)
    next->to_the_leader = leader_only && !believed_leader_;
  if (leader_only)
    believed_leader_.reset();  // the next one asks anew
  return next;
}

std::optional<next_stop> next_server::any_server(time_point now) {
  std::string id = choice_.current(now);
  auto router = id.empty() ? std::nullopt : others_.find(id);
  if (!router) {
    auto ids = others_.ids();
    const auto has_failed = [&](const std::string& each) { return is_avoided(each, now); };
    const auto failed_until = [&](const std::string& each) { return avoided_until_.at(each); };
    if (!std::ranges::all_of(ids, has_failed))
      std::erase_if(ids, has_failed);
    else if (!ids.empty())  // in turn, or draws could miss the one that is back until the timeout
      ids = {*std::ranges::min_element(ids, {}, failed_until)};
    id = choice_.draw(std::move(ids), now);
    router = others_.find(id);
  }
  return router ? std::optional(next_stop{std::move(id), std::move(*router)}) : std::nullopt;
}

std::optional<next_stop> next_server::relay_to(const std::string& leader, time_point now) {
  auto relay = is_avoided(leader, now) ? any_server(now) : std::nullopt;
  if (!relay || relay->id == leader)
    return std::nullopt;
  relay->bypassed = leader;
  return relay;
}

bool next_server::is_avoided(const std::string& id, time_point now) const {
  const auto found = avoided_until_.find(id);
  return found != avoided_until_.end() && now < found->second;
}

void next_server::set_avoided(const std::string& id, bool is_so, time_point now) {
  std::erase_if(avoided_until_,
                [&](const auto& one) { return one.first == id || one.second <= now; });
  if (!is_so)
    return;
  avoided_until_[id] = now + avoided_for;
  choice_.failed(id);
}

bool next_server::learned_leader(const std::string& id) {
  if (!is_client_ || believed_leader_ == id)
    return false;
  believed_leader_ = id;  // empty: whoever is asked next waits for there to be one
  return true;
}

std::vector<next_stop> next_server::all_of(const std::string& datacenter) const {
  std::vector<next_stop> all;
  const auto ids = datacenter.empty() ? std::optional(others_.ids()) : others_.of(datacenter);
  for (const auto& id : ids.value_or(std::vector<std::string>())) {
    if (auto router = others_.find(id))
      all.push_back({id, std::move(*router)});
  }
  return all;
}

void next_server::prefer(const std::string& datacenter, const std::string& id, time_point now) {
  if (datacenter.empty()) {
    choice_.draw({id}, now);
    believed_leader_.reset();
    return;
  }
  for (const auto& other : all_of(datacenter))
    set_avoided(other.id, other.id != id, now);
}

void next_server::failed(const std::string& id) {
  choice_.failed(id);
  if (believed_leader_ == id)
    believed_leader_.reset();
}

failure next_server::nobody_known() const {
  return {errc::no_leader, is_client_ ? "No known Consul servers" : "No cluster leader"};
}

}  // namespace troupe::actors::router
