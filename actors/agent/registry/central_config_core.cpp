#include "actors/agent/registry/central_config_core.hpp"

#include <algorithm>

namespace troupe::actors {

namespace {

bool same_bytes(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

}  // namespace

void central_config_core::follow(const std::string& id, messages::ServiceConfigQuery query,
                                 callers asking) {
  const auto* known = watches_.find(id);
  if (known != nullptr && same_bytes(known->query, query) &&
      std::ranges::equal(known->asking, asking, same_bytes))
    return retry(id);
  forget(id);
  auto& added = watches_.add(id, {});
  added.query = std::move(query);
  added.asking = std::move(asking);
  added.is_pending = added.blocks_sync = added.is_unknown = !servers_lack_query_;
}

void central_config_core::forget(const std::string& id) {
  if (const auto ticket = watches_.erase(id); ticket != 0)
    cancelled_.push_back(ticket);
}

bool central_config_core::on_response(const std::string& id, std::uint64_t ticket,
                                      state_position position) {
  bool counts = false;
  watches_.finish(id, ticket, [&](watch& entry) {
    entry.on_response(position);
    entry.is_pending = entry.blocks_sync = entry.is_unknown = servers_lack_query_ = false;
    counts = true;
  });
  return counts;
}

central_config_core::failed central_config_core::on_failure(const std::string& id,
                                                            std::uint64_t ticket,
                                                            const messages::failure& why,
                                                            time_point now) {
  auto outcome = failed::not_yet;
  watches_.finish(id, ticket, [&](watch& entry) {
    const bool is_denied = why.code == messages::errc::forbidden;
    const bool is_unknown = why.code == messages::errc::unknown_request;
    if (is_denied && entry.caller == 0)
      entry.first_denial = why;
    if (is_denied && ++entry.caller < entry.asking.size())
      return entry.resend();
    servers_lack_query_ = servers_lack_query_ || is_unknown;
    entry.caller = 0;
    entry.is_unknown = !is_unknown && (entry.is_unknown || is_denied);
    entry.is_pending = false;
    if (entry.sent_in_touch || is_denied || is_unknown)
      entry.blocks_sync = false;
    outcome = entry.failures() == 0 ? failed::first : failed::again;
    entry.on_failure(is_denied && !entry.first_denial.detail.empty() ? entry.first_denial : why,
                     now);
  });
  return outcome;
}

void central_config_core::retry(const std::string& id) {
  watches_.update(id, [](watch& entry) { entry.retry(); });
}

void central_config_core::retry_all() {
  for (const auto& [id, unused] : watches_.entries())
    retry(id);
}

central_config_core::output central_config_core::take_output(time_point now, bool reaches_catalog) {
  output out{.requests = {}, .cancelled = std::exchange(cancelled_, {})};
  watches_.start_due(now, [&](const std::string& id, watch& entry) {
    entry.sent_in_touch = reaches_catalog;
    auto& query = out.requests.emplace_back(id, entry.query).query;
    *query.mutable_context() = entry.asking.at(entry.caller);
    entry.start(query);
  });
  return out;
}

bool central_config_core::is_pending(const std::string& id) const {
  const auto* found = watches_.find(id);
  return found != nullptr && found->is_pending;
}

bool central_config_core::is_unknown(const std::string& id) const {
  const auto* found = watches_.find(id);
  return found != nullptr && found->is_unknown;
}

bool central_config_core::has_pending() const {
  return std::ranges::any_of(watches_.entries(),
                             [](const auto& each) { return each.second.is_pending; });
}

bool central_config_core::blocks_sync(const std::string& id) const {
  const auto* found = watches_.find(id);
  return found != nullptr && found->blocks_sync;
}

}  // namespace troupe::actors
