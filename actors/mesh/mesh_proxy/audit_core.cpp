#include "actors/mesh/mesh_proxy/audit_core.hpp"

#include "messages/limit_reached.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/intention_rules.hpp"

namespace troupe::actors::mesh_proxy {

bool audit_core::observe(const std::string& source, const std::string& datacenter, bool is_allowed,
                         std::string_view peer) {
  const std::pair key{messages::intentions::source_text(source, peer), is_allowed};
  // The servers would refuse every report that has such a name, and the other sources with it.
  if (!messages::intentions::is_observable_name(source) ||
      !messages::intentions::is_observable_name(peer) ||
      !messages::intentions::is_observable_name(datacenter))
    return false;
  if (entries_.size() >= sources_max && !entries_.contains(key)) {
    messages::limit_reached<"observed_sources_max">();
    return false;
  }
  const auto [at, is_new] = entries_.try_emplace(key);
  at->second.datacenter = datacenter;
  at->second.is_in_use = true;
  return is_new;
}

messages::ConnectionsObserved audit_core::take_due(const std::string& destination, time_point now) {
  const auto has_waited = [now](const entry& each) {
    return !each.reported_at || now - *each.reported_at >= repeat_interval;
  };
  std::erase_if(entries_, [&](const auto& each) {
    return !each.second.is_in_use && has_waited(each.second);
  });
  messages::ConnectionsObserved report;
  for (auto& [key, each] : entries_) {
    if (report.connections_size() == report_size_max)
      break;
    if (!has_waited(each))
      continue;
    auto& row = *report.add_connections();
    row.set_source(key.first);
    row.set_allowed(key.second);
    row.set_destination(destination);
    row.set_source_datacenter(each.datacenter);
    each.is_in_use = false;
    each.reported_at = now;
  }
  return report;
}

void audit_core::on_failure(const messages::ConnectionsObserved& report) {
  for (const auto& row : report.connections()) {
    if (const auto found = entries_.find({row.source(), row.allowed()}); found != entries_.end()) {
      found->second.is_in_use = true;
      found->second.reported_at.reset();
    }
  }
}

}  // namespace troupe::actors::mesh_proxy
