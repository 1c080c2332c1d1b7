// Counts the instances and checks of one service. Pure.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "messages/catalog/catalog.pb.h"
#include "messages/text/ascii.hpp"
#include "storage/catalog/check_tally.hpp"

namespace troupe::actors::reads {

// `Summary` is a GatewayServiceSummary or a ServiceNeighbor. Instances of another name are the
// service's proxies, which add only their checks and mode.
template <class Instances, class Summary>
void summarize_service(const std::string& service, const Instances& instances, Summary& summary) {
  summary.set_name(service);
  std::set<std::string> tags;
  std::set<std::string> sources;
  std::set<std::string> modes;
  std::set<std::pair<std::string, std::string>> counted;  // a node's checks count once
  storage::check_tally checks;
  for (const messages::CheckServiceNode& instance : instances) {
    const auto& node = instance.node();
    const auto& row = instance.service();
    for (const auto& check : instance.checks()) {
      if (counted.emplace(node.node(), check.check_id()).second)
        checks.add(check.status());
    }
    if (messages::folded(row.service()) != messages::folded(service)) {
      modes.insert(row.proxy().mode());
      continue;
    }
    summary.set_kind(row.kind());
    summary.set_datacenter(node.datacenter());
    summary.add_nodes(node.node());
    summary.set_connect_native(summary.connect_native() || row.connect().native());
    tags.insert(row.tags().begin(), row.tags().end());
    const auto source = row.meta().find("external-source");
    if (source != row.meta().end() && !source->second.empty())
      sources.insert(source->second);
  }
  summary.set_transparent_proxy(modes.size() == 1 && modes.contains("transparent"));
  summary.mutable_tags()->Assign(tags.begin(), tags.end());
  summary.mutable_external_sources()->Assign(sources.begin(), sources.end());
  summary.set_instance_count(summary.nodes_size());
  summary.set_checks_passing(checks.passing);
  summary.set_checks_warning(checks.warning);
  summary.set_checks_critical(checks.critical);
}

}  // namespace troupe::actors::reads
