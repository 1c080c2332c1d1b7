#include "storage/catalog/exclusion_plan.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/limits.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::storage {

namespace {

using checks_by_key = std::map<std::string, messages::HealthCheck>;

struct exclusion_candidate {
  messages::HealthCheck check;
  std::string key;
  bool is_passing = false;
};

// A service's name, and its destination if it is a proxy: one name may front several.
using instance_group = std::pair<std::string, std::string>;

instance_group group_of(const messages::NodeService& instance) {
  return {folded(instance.service()), folded(connect_target(instance))};
}

std::string_view status_without_exclusion(const transaction& txn,
                                          const messages::NodeService& instance) {
  check_tally tally;
  for (const auto id : {std::string_view(), std::string_view(instance.id())}) {
    for (const auto& check : checks_of_instance(txn, instance.node(), id)) {
      if (!messages::is_exclusion(check))
        tally.add(check.status());
    }
  }
  return tally.worst();
}

// Stops at `enough` passing instances, so a large service costs no more than a small one.
check_tally count_instances(const transaction& txn, const instance_group& group,
                            std::size_t enough) {
  check_tally tally;
  const auto prefix = service_by_name_table::of_name(group.first);
  for (auto rows = txn.scan<service_by_name_table>(prefix);
       std::cmp_less(tally.passing, enough) && rows.next();) {
    const auto instance = txn.get<service_table>(rows.key().substr(prefix.size()));
    if (instance && group_of(*instance) == group)
      tally.add(status_without_exclusion(txn, *instance));
  }
  return tally;
}

messages::HealthCheck exclusion_check(const messages::NodeService& instance,
                                      const std::string& output) {
  messages::HealthCheck check;
  check.set_node(instance.node());
  check.set_check_id(std::string(messages::exclusion_prefix) + instance.id());
  check.set_service_id(instance.id());
  check.set_name("Node Unresponsive");
  check.set_type(std::string(messages::exclusion_type));
  check.set_status("critical");
  check.set_output(output);
  return check;
}

messages::Txn to_transaction(const checks_by_key& removed,
                             const std::vector<messages::HealthCheck>& added) {
  messages::Txn changes;
  std::size_t bytes = 0;
  const auto add = [&](const char* verb, const messages::HealthCheck& check) {
    bytes += check.ByteSizeLong();
    if (!changes.ops().empty() && bytes > messages::limits::log_entry_bytes_max / 2)
      return;
    auto& operation = *changes.add_ops()->mutable_check();
    operation.set_verb(verb);
    *operation.mutable_check() = check;
  };
  for (const auto& [key, check] : removed)
    add("delete", check);
  for (const auto& check : added)
    add("cas", check);  // with index 0, it never replaces a check
  return changes;
}

}  // namespace

std::vector<messages::HealthCheck> read_exclusions(const transaction& txn) {
  std::vector<messages::HealthCheck> found;
  const auto prefix = check_by_status_table::of_status("critical");
  for (auto rows = txn.scan<check_by_status_table>(prefix); rows.next();) {
    if (rows.key().find(messages::exclusion_prefix) == std::string_view::npos)
      continue;
    if (auto check = txn.get<check_table>(rows.key().substr(prefix.size()));
        check && messages::is_exclusion(*check))
      found.push_back(*std::move(check));
  }
  return found;
}

exclusion_plan plan_exclusions(const transaction& txn,
                               const std::map<std::string, std::string>& unresponsive) {
  checks_by_key obsolete;
  for (const auto& check : read_exclusions(txn))
    obsolete.emplace(check_table::key(check.node(), check.check_id()), check);
  std::map<instance_group, std::vector<exclusion_candidate>> groups;
  for (const auto& [node, output] : unresponsive) {
    for (const auto& instance : services_of_node(txn, node)) {
      auto check = exclusion_check(instance, output);
      auto key = check_table::key(node, check.check_id());
      const auto status = status_without_exclusion(txn, instance);
      if (status == "critical")
        obsolete.erase(key);  // it costs the service nothing
      else if (obsolete.contains(key) || (!output.empty() && !txn.contains<check_table>(key)))
        groups[group_of(instance)].push_back(
            {std::move(check), std::move(key), status == "passing"});
    }
  }
  exclusion_plan plan;
  std::vector<messages::HealthCheck> added;
  for (auto& [group, candidates] : groups) {
    const auto tally = count_instances(txn, group, 2 * candidates.size());
    int budget = (tally.passing + tally.warning) / 2;
    int passing_budget = tally.passing / 2;
    std::ranges::stable_partition(candidates,
                                  [&](const auto& each) { return obsolete.contains(each.key); });
    for (auto& each : candidates) {
      if (budget == 0 || (each.is_passing && passing_budget == 0)) {
        ++plan.retained;
        continue;
      }
      --budget;
      passing_budget -= each.is_passing ? 1 : 0;
      ++plan.excluded;
      if (obsolete.erase(each.key) == 0)
        added.push_back(std::move(each.check));
    }
  }
  plan.changes = to_transaction(obsolete, added);
  return plan;
}

}  // namespace troupe::storage
