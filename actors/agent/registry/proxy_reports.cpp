#include "actors/agent/registry/proxy_reports.hpp"

#include <utility>

#include <google/protobuf/util/message_differencer.h>

namespace troupe::actors {

namespace m = messages;

namespace {

bool same_message(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return google::protobuf::util::MessageDifferencer::Equals(a, b);
}

}  // namespace

// The first report is complete, so that its receiver may take other IDs to be unknown.
std::optional<m::LocalProxies> proxy_reports::take_report(const local_state& state,
                                                          const central_config_core& central,
                                                          const proxy_builder& local_proxy) {
  if (!has_reported_ && central.has_pending())
    return std::nullopt;
  m::LocalProxies report;
  std::erase_if(unreported_, [&](const std::string& id) {
    if (central.is_pending(id))
      return false;
    if (!state.proxies().contains(id)) {
      if (reported_.erase(id) != 0)
        report.add_removed(id);
    } else if (auto proxy = local_proxy(id); !same_message(proxy, reported_[id])) {
      *report.add_changed() = proxy;
      reported_[id] = std::move(proxy);
    }
    return true;
  });
  const bool is_first = !std::exchange(has_reported_, true);
  if (is_first || !report.changed().empty() || !report.removed().empty())
    return report;
  return std::nullopt;
}

void proxy_reports::note_sync_context(const std::string& id, const m::RequestContext& accepted) {
  sync_contexts_[id] = accepted;
  unreported_.insert(id);
}

m::RequestContext proxy_reports::caller_of(const std::string& id,
                                           const std::vector<m::RequestContext>& candidates) const {
  const auto accepted = sync_contexts_.find(id);
  for (const auto& candidate : candidates) {
    if (accepted != sync_contexts_.end() && same_message(candidate, accepted->second))
      return candidate;
  }
  return candidates.front();
}

}  // namespace troupe::actors
