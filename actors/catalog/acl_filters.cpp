// What a caller may see of the catalog and the timeline.
#include <string>
#include <utility>
#include <vector>

#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/visible.hpp"
#include "actors/catalog/requests.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::actors {

bool reads_entry(const caller& who, const m::Node& row) {
  return may_read(who, resource::node, row.node());
}

bool reads_entry(const caller& who, const m::HealthCheck& check) {
  return may_read(who, resource::node, check.node()) &&
         (check.service_name().empty() || may_read(who, resource::service, check.service_name()));
}

bool reads_entry(const caller& who, const m::CheckServiceNode& row) {
  return may_read(who, resource::node, row.node().node()) &&
         may_read(who, resource::service, row.service().service());
}

bool reads_entry(const caller& who, const m::ServiceNode& row) {
  return may_read(who, resource::node, row.node()) &&
         may_read(who, resource::service, row.service_name());
}

// Leaders and servers are for those who look after them.
bool reads_entry(const caller& who, const m::TimelineEntry& entry) {
  namespace kinds = m::timeline_kinds;
  if (entry.kind() == kinds::leader || entry.kind() == kinds::server)
    return who.may.allow(resource::operator_, {}, access::read);
  if (entry.kind() == kinds::peering)
    return who.may.allow(resource::peering, {}, access::read);
  if (entry.kind() == kinds::kv)  // its text counts all keys of a folder
    return entry.name().empty() || entry.name().ends_with('/')
               ? who.may.allow_under(resource::key, entry.name(), access::read)
               : may_read(who, resource::key, entry.name());
  if (entry.kind() == kinds::session)
    return may_read(who, resource::session, entry.node());
  return may_read(who, resource::node, entry.node()) &&
         (entry.service_name().empty() || may_read(who, resource::service, entry.service_name()));
}

bool leave_visible(const caller& who, m::Nodes& answer) {
  return reads::keep_if(*answer.mutable_nodes(),
                        [&](const auto& node) { return reads_entry(who, node); });
}

bool leave_visible(const caller& who, m::Services& answer) {
  const bool hides_changes = reads::keep_if(*answer.mutable_changes(), [&](const auto& row) {
    return may_read(who, resource::service, row.name());
  });
  if (!answer.text().empty()) {
    if (who.may.may_under(resource::service, {}, access::read))
      return hides_changes;
    const auto text = "{\"services\":" + std::exchange(*answer.mutable_text(), {}) + "}";
    if (!m::from_json(text, answer))
      answer.clear_services();
  }
  std::vector<std::string> unseen;
  for (const auto& [name, tags] : answer.services()) {
    if (!may_read(who, resource::service, name))
      unseen.push_back(name);
  }
  for (const auto& name : unseen)
    answer.mutable_services()->erase(name);
  return hides_changes || !unseen.empty();
}

bool leave_visible(const caller& who, m::ServiceNodes& answer) {
  return reads::keep_if(*answer.mutable_nodes(),
                        [&](const auto& row) { return reads_entry(who, row); });
}

bool leave_visible(const caller& who, m::NodeServices& answer) {
  const bool is_known = answer.has_node();
  if (!is_known || !may_read(who, resource::node, answer.node().node())) {
    answer.clear_node();
    answer.clear_services();
    return is_known;
  }
  return reads::keep_if(*answer.mutable_services(), [&](const auto& row) {
    return may_read(who, resource::service, row.service());
  });
}

bool leave_visible(const caller& who, m::HealthChecks& answer) {
  return reads::keep_if(*answer.mutable_checks(),
                        [&](const auto& row) { return reads_entry(who, row); });
}

bool leave_visible(const caller& who, m::ServiceHealth& answer) {
  return reads::keep_if(*answer.mutable_instances(),
                        [&](const auto& row) { return reads_entry(who, row); });
}

bool leave_visible(const caller& who, m::ServicesOverview& answer) {
  const bool left_out = reads::keep_if(*answer.mutable_services(), [&](const auto& row) {
    return may_read(who, resource::service, row.name());
  });
  bool hides_nodes = false;
  for (auto& row : *answer.mutable_services())
    hides_nodes |= reads::keep_if(*row.mutable_nodes(), [&](const auto& node) {
      return may_read(who, resource::node, node);
    });
  return left_out || hides_nodes;
}

bool leave_visible(const caller& who, m::NodesOverview& answer) {
  bool left_out = reads::keep_if(*answer.mutable_nodes(), [&](const auto& row) {
    return may_read(who, resource::node, row.node());
  });
  for (auto& row : *answer.mutable_nodes()) {
    left_out |= reads::keep_if(*row.mutable_services(), [&](const auto& service) {
      return may_read(who, resource::service, service.service());
    });
    left_out |= reads::keep_if(*row.mutable_checks(),
                               [&](const auto& check) { return reads_entry(who, check); });
  }
  return left_out;
}

bool leave_visible(const caller& who, m::NodeSummaries& answer) {
  return reads::keep_if(*answer.mutable_nodes(),
                        [&](const auto& row) { return may_read(who, resource::node, row.node()); });
}

bool leave_visible(const caller& who, m::Coordinates& answer) {
  return reads::keep_if(*answer.mutable_coordinates(),
                        [&](const auto& row) { return may_read(who, resource::node, row.node()); });
}

bool leave_visible(const caller& who, m::Timeline& answer) {
  return reads::keep_if(*answer.mutable_entries(),
                        [&](const auto& row) { return reads_entry(who, row); });
}

}  // namespace troupe::actors
