#include "actors/mesh/proxy_config/watch_table.hpp"

#include <variant>

#include "actors/rpc/cache/request_key.hpp"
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
  auto& entry = is_new ? watches_.add(id, {}) : *watches_.find(id);
  entry.subscribers.insert(subscriber);
  if (is_new) {
    last_id_ = id;
    entry.key = std::move(key);
    entry.request = std::move(request);
    on_time(time_point::min());
  }
  return id;
}

void watch_table::unsubscribe(watch_id id, subscriber_id subscriber) {
  auto& entry = *watches_.find(id);
  entry.subscribers.erase(subscriber);
  if (!entry.subscribers.empty())
    return;
  by_key_.erase(entry.key);
  auto request = std::move(entry.request);
  if (const auto ticket = watches_.erase(id); ticket != 0) {
    std::visit([&](auto& query) { query.mutable_context()->set_ticket(ticket); }, request);
    cancelled_.push_back({id, std::move(request)});
  }
}

watched<google::protobuf::Message> watch_table::state_of(watch_id id) const {
  const auto& entry = at(id);
  return {entry.value() != nullptr ? entry.value()->content.get() : nullptr, entry.failure()};
}

time_point watch_table::outdated_since(watch_id id) const {
  const auto& entry = at(id);
  return entry.is_outdated ? entry.failing_since : time_point::max();
}

void watch_table::on_response(watch_id id, watch_response response, time_point now) {
  watches_.update(id, [&](watch& entry) {
    // By content: an index may grow without a change, and go back in another cluster.
    const auto* before = entry.value();
    if (before == nullptr || !have_same_content(*before, response)) {
      for (const auto subscriber : entry.subscribers) {
        if (std::holds_alternative<m::MeshEndpointsQuery>(entry.request) ||
            (before != nullptr && std::holds_alternative<m::ServiceHealthQuery>(entry.request)))
          patches_[subscriber].insert(id);
        else
          outdated_.insert(subscriber);
      }
    }
    if (std::exchange(entry.is_outdated, false))
      outdated_.insert(entry.subscribers.begin(), entry.subscribers.end());
    const auto position = response.position;
    entry.on_response(position, std::move(response),
                      is_polled(entry.request) ? now + poll_interval : time_point::min());
  });
  on_time(time_point::min());
}

void watch_table::on_failure(watch_id id, m::failure why, time_point now) {
  watches_.update(id, [&](watch& entry) {
    const auto* before = entry.failure();
    const bool is_repeated = before != nullptr && before->code == unless_outage(why).code &&
                             before->detail == why.detail;
    if (before == nullptr)
      entry.failing_since = now;
    entry.on_failure(std::move(why), now);
    const bool is_outdated =
        !entry.state().is_absent() && now - entry.failing_since > m::limits::outdated_after;
    if (std::exchange(entry.is_outdated, is_outdated) != is_outdated ||
        (entry.value() == nullptr && !is_repeated))
      outdated_.insert(entry.subscribers.begin(), entry.subscribers.end());
  });
}

void watch_table::on_time(time_point now) {
  watches_.start_due(now, [this](watch_id id, watch& entry) {
    std::visit(
        [&](auto& query) {
          entry.start(query);
          if (is_polled(entry.request))
            query.mutable_options()->clear_min_index();
          else if (entry.value() != nullptr && entry.failure() != nullptr)  // not from the cache
            query.mutable_options()->mutable_cache()->set_in_touch(true);
        },
        fetches_.emplace_back(id, entry.request).request);
  });
}

}  // namespace troupe::actors::proxy_config
