#include "storage/catalog/exclusion_plan.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/limits.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/instance_roles.hpp"
#include "storage/catalog/tables.hpp"

namespace troupe::storage {

namespace {

using checks_by_key = std::map<std::string, messages::HealthCheck>;

struct exclusion_candidate {
  messages::HealthCheck check;
  std::string key;
  instance_role role;
  bool responds = false;
  bool is_excluded = false;
  bool has_replacement = false;

  void consider(const instance_role& other) {
    has_replacement =
        has_replacement || (responds ? other.replaces_exactly(role) : other.replaces(role));
  }
};

struct candidate_group {
  role_reader roles;
  std::vector<exclusion_candidate> candidates = {};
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

std::string exclusion_key(const std::string& node, const std::string& service_id) {
  return check_table::key(node, std::string(messages::exclusion_prefix) + service_id);
}

bool is_exempt(const messages::NodeService& instance, const exclusion_exceptions& exceptions) {
  const auto setting = instance.meta().find(exclusion_meta);
  return (setting != instance.meta().end() &&
          !messages::parse_go_bool(setting->second).value_or(false)) ||
         exceptions.ended.contains(exclusion_key(instance.node(), instance.id()));
}

// A sidecar stays with its service.
std::vector<messages::NodeService> excludable_instances(const transaction& txn,
                                                        const std::string& node,
                                                        const exclusion_exceptions& exceptions) {
  auto instances = services_of_node(txn, node);
  std::set<std::string> exempt;
  for (const auto& each : instances) {
    if (is_exempt(each, exceptions))
      exempt.insert(each.id());
  }
  std::erase_if(instances, [&](const auto& each) {
    return exempt.contains(each.id()) || exempt.contains(each.proxy().destination_service_id());
  });
  return instances;
}

// Counts the group's instances, and finds replacements among those that are no candidates. It stops
// once it has enough of both, so a large service costs no more than a small one.
check_tally survey_group(const transaction& txn, const instance_group& name,
                         candidate_group& group) {
  std::set<std::string> keys;
  std::vector<exclusion_candidate*> lacking;
  for (auto& each : group.candidates) {
    keys.insert(each.key);
    lacking.push_back(&each);
  }
  check_tally tally;
  const auto prefix = service_by_name_table::of_name(name.first);
  for (auto rows = txn.scan<service_by_name_table>(prefix);
       (std::cmp_less(tally.passing, 2 * keys.size()) || !lacking.empty()) && rows.next();) {
    const auto instance = txn.get<service_table>(rows.key().substr(prefix.size()));
    if (!instance || group_of(*instance) != name)
      continue;
    const auto status = status_without_exclusion(txn, *instance);
    tally.add(status);
    if (lacking.empty() || status == "critical" ||
        keys.contains(exclusion_key(instance->node(), instance->id())))
      continue;
    const auto role = group.roles.read(*instance, status == "passing");
    for (auto* each : lacking)
      each->consider(role);
    std::erase_if(lacking, [](const auto* each) { return each->has_replacement; });
  }
  return tally;
}

// Leaves only the candidates that the service can spare.
void keep_dispensable(const transaction& txn, const instance_group& name, candidate_group& group) {
  auto& candidates = group.candidates;
  // The last ones are the first to stay in discovery.
  std::ranges::stable_sort(candidates, {}, [](const auto& each) {
    const auto& role = each.role;
    return std::tuple(each.responds, role.is_passing,
                      role.tags.size() + role.subsets.size() + role.traits.size(),
                      !each.is_excluded);
  });
  const auto tally = survey_group(txn, name, group);
  for (auto each = candidates.rbegin(); each != candidates.rend(); ++each) {
    if (!each->has_replacement)
      std::for_each(std::next(each), candidates.rend(),
                    [&](auto& other) { other.consider(each->role); });
  }
  std::ranges::stable_sort(
      candidates, {}, [](const auto& each) { return std::pair(each.responds, !each.is_excluded); });
  int budget = (tally.passing + tally.warning) / 2;
  int passing_budget = tally.passing / 2;
  for (auto& each : std::exchange(candidates, {})) {
    if (!each.has_replacement || budget == 0 || (each.role.is_passing && passing_budget == 0))
      continue;
    --budget;
    passing_budget -= each.role.is_passing ? 1 : 0;
    candidates.push_back(std::move(each));
  }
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
                               const std::map<std::string, std::string>& unresponsive,
                               const exclusion_exceptions& exceptions) {
  checks_by_key obsolete;
  for (const auto& check : read_exclusions(txn))
    obsolete.emplace(check_table::key(check.node(), check.check_id()), check);
  exclusion_plan plan;
  const auto queries = unresponsive.empty() ? selectors_by_service() : read_query_selectors(txn);
  std::map<instance_group, candidate_group> groups;
  for (const auto& [node, output] : unresponsive) {
    for (const auto& instance : excludable_instances(txn, node, exceptions)) {
      const auto key = exclusion_key(node, instance.id());
      const bool is_excluded = obsolete.contains(key);
      if (!is_excluded && (output.empty() || txn.contains<check_table>(key)))
        continue;
      const auto status = status_without_exclusion(txn, instance);
      if (status == "critical") {
        obsolete.erase(key);  // it costs the service nothing
        continue;
      }
      const auto name = group_of(instance);
      if (!groups.contains(name))
        groups.emplace(
            name, candidate_group{{txn, name.second.empty() ? name.first : name.second, queries}});
      auto& group = groups.at(name);
      group.candidates.push_back({exclusion_check(instance, output), key,
                                  group.roles.read(instance, status == "passing"),
                                  exceptions.responding.contains(node), is_excluded});
      ++plan.retained;
    }
  }

  std::vector<messages::HealthCheck> added;
  for (auto& [name, group] : groups) {
    keep_dispensable(txn, name, group);
    plan.excluded += group.candidates.size();
    for (auto& each : group.candidates) {
      if (obsolete.erase(each.key) == 0)
        added.push_back(std::move(each.check));
      else
        plan.standing.insert(each.key);
    }
  }
  plan.retained -= plan.excluded;
  plan.changes = to_transaction(obsolete, added);
  return plan;
}

}  // namespace troupe::storage
