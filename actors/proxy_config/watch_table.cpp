#include "actors/proxy_config/watch_table.hpp"

#include <algorithm>
#include <variant>

#include "actors/rpc/cache/request_key.hpp"
#include "actors/runtime/acl_outage.hpp"
#include "messages/limits/freshness.hpp"

namespace troupe::actors::proxy_config {

namespace {

bool is_polled(const watch_request& request) {
  return std::holds_alternative<m::PreparedQueryExecute>(request) ||
         std::holds_alternative<m::DatacentersQuery>(request);
}

bool have_same_content(const watch_response& one, const watch_response& other) {
  if (!one.digest.empty() || !other.digest.empty())
    return one.digest == other.digest;
  return cache::request_key(*one.content) == cache::request_key(*other.content);
}

}  // namespace

watch_id watch_table::subscribe(watch_request request, const std::string& token,
                                subscriber_id subscriber) {
  // These need no permission, so all tokens share them.
  const bool is_public = std::holds_alternative<m::CaRootsQuery>(request) ||
                         std::holds_alternative<m::DatacentersQuery>(request);
  auto key = std::visit(
      [&](auto& query) {
        if (!is_public)
          query.mutable_context()->set_token(token);
        return cache::request_key(query);
      },
      request);
  const auto [known, is_new] = by_key_.try_emplace(key, last_id_ + 1);
  const auto id = known->second;
  auto& entry = watches_[id];
  entry.subscribers.insert(subscriber);
  if (is_new) {
    last_id_ = id;
    entry.key = std::move(key);
    entry.request = std::move(request);
    fetch(id, entry);
  }
  return id;
}

void watch_table::unsubscribe(watch_id id, subscriber_id subscriber) {
  auto& entry = watches_.at(id);
  entry.subscribers.erase(subscriber);
  if (!entry.subscribers.empty())
    return;
  if (entry.due)
    due_.erase({*entry.due, id});
  else
    cancelled_.push_back({id, std::move(entry.request)});
  by_key_.erase(entry.key);
  watches_.erase(id);
}

watched<google::protobuf::Message> watch_table::state_of(watch_id id) const {
  const auto& entry = watches_.at(id);
  return {entry.latest.content.get(), entry.failure ? &*entry.failure : nullptr};
}

time_point watch_table::outdated_since(watch_id id) const {
  const auto& entry = watches_.at(id);
  return entry.is_outdated ? entry.failing_since : time_point::max();
}

void watch_table::on_response(watch_id id, watch_response response, time_point now) {
  const auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  auto& entry = found->second;
  // By content: an index may grow without a change, and go back in another cluster.
  if (!entry.latest.content || !have_same_content(entry.latest, response)) {
    for (const auto subscriber : entry.subscribers) {
      if (std::holds_alternative<m::MeshEndpointsQuery>(entry.request) ||
          (entry.latest.content && std::holds_alternative<m::ServiceHealthQuery>(entry.request)))
        patches_[subscriber].insert(id);
      else
        outdated_.insert(subscriber);
    }
  }
  if (std::exchange(entry.is_outdated, false))
    outdated_.insert(entry.subscribers.begin(), entry.subscribers.end());
  entry.latest = std::move(response);
  entry.failure.reset();
  entry.failures = 0;
  if (is_polled(entry.request))
    fetch_at(id, entry, now + poll_interval);
  else
    fetch(id, entry);
}

void watch_table::on_failure(watch_id id, m::failure why, time_point now) {
  const auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  auto& entry = found->second;
  why = unless_outage(std::move(why));
  if (why.code == m::errc::forbidden)
    entry.latest = {};
  const bool is_repeated =
      entry.failure && entry.failure->code == why.code && entry.failure->detail == why.detail;
  if (!entry.failure)
    entry.failing_since = now;
  const bool is_outdated = (entry.latest.content || !is_conclusive(why)) &&
                           now - entry.failing_since > m::limits::outdated_after;
  if (std::exchange(entry.is_outdated, is_outdated) != is_outdated ||
      (!entry.latest.content && !is_repeated))
    outdated_.insert(entry.subscribers.begin(), entry.subscribers.end());
  entry.failure = std::move(why);
  constexpr int doublings_max = 8;
  const auto delay = std::min(retry_min * (1 << entry.failures), retry_max);
  entry.failures = std::min(entry.failures + 1, doublings_max);
  // Spread out, or a rate limit would admit only one burst in each round.
  constexpr int slots = 16;
  fetch_at(id, entry, now + delay - delay * static_cast<int>(id % slots) / (2 * slots));
}

void watch_table::on_time(time_point now) {
  while (!due_.empty() && due_.begin()->first <= now) {
    const auto id = due_.extract(due_.begin()).value().second;
    auto& entry = watches_.at(id);
    entry.due.reset();
    fetch(id, entry);
  }
}

time_point watch_table::next_deadline() const {
  return due_.empty() ? time_point::max() : due_.begin()->first;
}

void watch_table::fetch(watch_id id, const watch& entry) {
  auto request = entry.request;
  if (entry.latest.content) {
    std::visit(
        [&](auto& query) {
          // No server responds from an older state.
          set_position(*query.mutable_context()->mutable_seen(), entry.latest.position);
          if (is_polled(entry.request))
            return;
          // After a failure only a server's word counts, and it is wanted at once.
          if (entry.failure)
            query.mutable_options()->mutable_cache()->set_in_touch(true);
          else
            query.mutable_options()->set_min_index(
                std::max<std::uint64_t>(entry.latest.position.index, 1));
        },
        request);
  }
  fetches_.push_back({id, std::move(request)});
}

void watch_table::fetch_at(watch_id id, watch& entry, time_point due) {
  entry.due = due;
  due_.emplace(due, id);
}

}  // namespace troupe::actors::proxy_config
