#include "actors/agent/registry/central_config_core.hpp"

#include <algorithm>

namespace troupe::actors {

namespace {

// The first byte of a ticket names its owner: an HTTP lane, or 255 for the request cache.
constexpr std::uint64_t central_config_tickets = std::uint64_t{250} << 56;

constexpr std::chrono::milliseconds central_retry_min{500};
constexpr int central_retry_doublings_max = 5;

bool same_bytes(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

}  // namespace

void central_config_core::follow(const std::string& id, messages::ServiceConfigQuery query,
                                 callers asking) {
  const auto known = watches_.find(id);
  if (known != watches_.end() && same_bytes(known->second.query, query) &&
      std::ranges::equal(known->second.asking, asking, same_bytes))
    return retry(id);
  forget(id);
  auto& added = watches_[id];
  added.query = std::move(query);
  added.asking = std::move(asking);
  added.is_pending = added.blocks_sync = !servers_lack_query_;
  schedule(id, added, time_point::min());
}

void central_config_core::forget(const std::string& id) {
  const auto found = watches_.find(id);
  if (found == watches_.end())
    return;
  if (tickets_.erase(found->second.ticket) != 0)
    cancelled_.push_back(found->second.ticket);
  schedule(id, found->second, time_point::max());
  watches_.erase(found);
}

std::optional<std::string> central_config_core::on_response(std::uint64_t ticket,
                                                            std::uint64_t index) {
  auto id = take_ticket(ticket);
  if (!id)
    return id;
  auto& answered = watches_.at(*id);
  answered.index = std::max<std::uint64_t>(index, 1);
  answered.failures = 0;
  servers_lack_query_ = false;
  answered.is_pending = answered.blocks_sync = false;
  schedule(*id, answered, time_point::min());
  return id;
}

std::optional<central_config_core::failed_proxy> central_config_core::on_failure(
    std::uint64_t ticket, messages::errc why, time_point now) {
  const auto id = take_ticket(ticket);
  if (!id)
    return std::nullopt;
  auto& failed = watches_.at(*id);
  failed.index = 0;  // the next query does not block, so that a recovery shows at once
  if (why == messages::errc::forbidden && ++failed.caller < failed.asking.size()) {
    schedule(*id, failed, time_point::min());
    return std::nullopt;
  }
  servers_lack_query_ = servers_lack_query_ || why == messages::errc::unknown_request;
  failed.caller = 0;
  failed.is_pending = false;
  if (failed.sent_in_touch || why == messages::errc::forbidden ||
      why == messages::errc::unknown_request)
    failed.blocks_sync = false;
  const auto base =
      central_retry_min * (1 << std::min(failed.failures, central_retry_doublings_max));
  std::uniform_int_distribution<std::int64_t> jitter(0, base.count());
  schedule(*id, failed, now + base + std::chrono::milliseconds{jitter(*random_)});
  const bool is_first = failed.failures == 0;
  failed.failures = std::min(failed.failures + 1, central_retry_doublings_max);
  return failed_proxy{*id, is_first};
}

void central_config_core::retry(const std::string& id) {
  const auto found = watches_.find(id);
  if (found != watches_.end() && found->second.ticket == 0)
    schedule(id, found->second, time_point::min());
}

void central_config_core::retry_all() {
  for (const auto& [id, unused] : watches_)
    retry(id);
}

central_config_core::output central_config_core::take_output(time_point now, bool reaches_catalog) {
  output out{.queries = {}, .cancelled = std::exchange(cancelled_, {})};
  while (!due_.empty() && due_.begin()->first <= now) {
    const std::string id = due_.begin()->second;
    auto& next = watches_.at(id);
    schedule(id, next, time_point::max());
    next.ticket = central_config_tickets | ++last_ticket_;
    next.sent_in_touch = reaches_catalog;
    tickets_.emplace(next.ticket, id);
    auto& query = out.queries.emplace_back(next.query);
    *query.mutable_context() = next.asking.at(next.caller);
    query.mutable_context()->set_ticket(next.ticket);
    query.mutable_options()->set_min_index(next.index);
  }
  return out;
}

central_config_core::time_point central_config_core::next_deadline() const {
  return due_.empty() ? time_point::max() : due_.begin()->first;
}

bool central_config_core::is_pending(const std::string& id) const {
  const auto found = watches_.find(id);
  return found != watches_.end() && found->second.is_pending;
}

bool central_config_core::has_pending() const {
  return std::ranges::any_of(watches_, [](const auto& each) { return each.second.is_pending; });
}

bool central_config_core::blocks_sync(const std::string& id) const {
  const auto found = watches_.find(id);
  return found != watches_.end() && found->second.blocks_sync;
}

void central_config_core::schedule(const std::string& id, watch& what, time_point due) {
  due_.erase({what.due, id});
  what.due = due;
  if (due != time_point::max())
    due_.emplace(due, id);
}

std::optional<std::string> central_config_core::take_ticket(std::uint64_t ticket) {
  auto found = tickets_.extract(ticket);
  if (!found)
    return std::nullopt;
  watches_.at(found.mapped()).ticket = 0;
  return std::move(found.mapped());
}

}  // namespace troupe::actors
