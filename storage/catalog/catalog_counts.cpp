#include "storage/catalog/catalog_counts.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <string_view>
#include <vector>

#include "messages/catalog/service_kinds.hpp"
#include "messages/json/json_text.hpp"
#include "storage/catalog/check_tally.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

using messages::HealthCheck;
using messages::HealthCounts;
using messages::NodeCounts;
using messages::NodeService;

namespace {

// What stands behind the name in a key: the instances, or those that have a tag.
constexpr std::string_view all_instances = "n";
constexpr std::string_view with_tag = "t";

namespace usage_rows {

const std::string nodes = "nodes";
const std::string nodes_warning = "nodes-warning";
const std::string nodes_critical = "nodes-critical";
const std::string services = "services";
const std::string instances = "instances";
const std::string billable = "billable";
const std::string native = "native";
const std::string kind_prefix = "kind/";

}  // namespace usage_rows

std::vector<std::string> keys_of(const NodeService* service) {
  if (service == nullptr)
    return {};
  const auto& name = service->service();
  std::vector<std::string> keys{composite_key({name, all_instances})};
  for (const auto& tag : service->tags())
    keys.push_back(composite_key({name, std::string(with_tag) + tag}));
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

std::uint64_t changed(std::uint64_t count, std::int64_t by) {
  const auto now = static_cast<std::int64_t>(count) + by;
  return now > 0 ? static_cast<std::uint64_t>(now) : 0;
}

// The count before and after.
template <class Table>
std::pair<std::uint64_t, std::uint64_t> change_count(write_transaction& txn, const std::string& key,
                                                     std::int64_t by) {
  const auto before = txn.get<Table>(key).value_or(0);
  const auto now = changed(before, by);
  if (now == before)
    return {before, now};
  if (now > 0)
    txn.put<Table>(key, now);
  else
    txn.erase<Table>(key);
  return {before, now};
}

// A service whose every instance has a tag of its own has too many to write them all each time.
constexpr int listed_tags_max = 64;

// A service with its tags as JSON, "web":["blue"]; empty: there are more than that.
std::string service_text(const transaction& txn, std::string_view name,
                         int tags_max = std::numeric_limits<int>::max()) {
  const auto start = key_prefix({name});
  std::string text;
  messages::append_json_text(text, name);
  text += ":[";
  for (auto rows = txn.scan<service_name_table>(start + std::string(with_tag)); rows.next();) {
    if (tags_max-- == 0)
      return {};
    if (text.back() != '[')
      text += ',';
    messages::append_json_text(text, rows.key().substr(start.size() + with_tag.size()));
  }
  return text + "]";
}

check_tally own_tally(const NodeCounts& counts) {
  return {.passing = counts.own_passing(),
          .warning = counts.own_warning(),
          .critical = counts.own_critical()};
}

template <class Row>
void add(Row& row, std::string_view status, int by, void (Row::*set_passing)(std::int32_t),
         void (Row::*set_warning)(std::int32_t), void (Row::*set_critical)(std::int32_t),
         const check_tally& before) {
  if (status == "critical")
    (row.*set_critical)(before.critical + by);
  else if (status == "warning")
    (row.*set_warning)(before.warning + by);
  else
    (row.*set_passing)(before.passing + by);
}

bool are_all_zero(const std::map<std::string, int>& changes) {
  return std::ranges::all_of(changes, [](const auto& each) { return each.second == 0; });
}

void add_status_counts(NodeCounts& row, const std::map<std::string, int>& checks) {
  for (const auto& [status, by] : checks)
    add(row, status, by, &NodeCounts::set_passing, &NodeCounts::set_warning,
        &NodeCounts::set_critical, {row.passing(), row.warning(), row.critical()});
}
void add_own(NodeCounts& row, const std::map<std::string, int>& checks) {
  for (const auto& [status, by] : checks)
    add(row, status, by, &NodeCounts::set_own_passing, &NodeCounts::set_own_warning,
        &NodeCounts::set_own_critical, own_tally(row));
}

}  // namespace

// -- what changes ---------------------------------------------------------------------

void catalog_counts::change_nodes(int by) {
  usage_[usage_rows::nodes] += by;
}

void catalog_counts::change_service(const NodeService* before, const NodeService* now) {
  for (const auto& [service, by] : {std::pair(before, -1), std::pair(now, 1)}) {
    if (service == nullptr)
      continue;
    nodes_[node_table::key(service->node())].instances += by;
    usage_[usage_rows::instances] += by;
    if (!service->kind().empty())
      usage_[usage_rows::kind_prefix + service->kind()] += by;
    else if (service->service() != "consul")  // the servers are not for sale
      usage_[usage_rows::billable] += by;
    if (service->connect().native())
      usage_[usage_rows::native] += by;
    for (const auto& key : keys_of(service))
      names_[key] += by;
  }
}

void catalog_counts::change_check(const HealthCheck* before, const HealthCheck* now) {
  for (const auto& [check, by] : {std::pair(before, -1), std::pair(now, 1)}) {
    if (check == nullptr)
      continue;
    checks_[check->name()][check->status()] += by;
    auto& node = nodes_[node_table::key(check->node())];
    node.checks[check->status()] += by;
    if (check->service_id().empty())
      node.own[check->status()] += by;
  }
}

void catalog_counts::absorb(const catalog_counts& part) {
  const auto add_to = [](auto& all, const auto& more) {
    for (const auto& [key, by] : more)
      all[key] += by;
  };
  add_to(names_, part.names_);
  add_to(usage_, part.usage_);
  for (const auto& [name, more] : part.checks_)
    add_to(checks_[name], more);
  for (const auto& [key, more] : part.nodes_) {
    auto& node = nodes_[key];
    node.instances += more.instances;
    add_to(node.checks, more.checks);
    add_to(node.own, more.own);
  }
}

// -- writing ------------------------------------------------------------------------------

void catalog_counts::write(write_transaction& txn) {
  write_names(txn);
  write_nodes(txn);
  write_checks(txn);
  write_usage(txn);
  clear();
}

std::set<std::string> catalog_counts::write_names(write_transaction& txn) {
  std::set<std::string> lists;  // that have got or lost something
  for (const auto& [key, by] : names_) {
    if (by == 0)
      continue;
    const auto [before, now] = change_count<service_name_table>(txn, key, by);
    if ((before > 0) == (now > 0))
      continue;
    const auto name = first_part(key);
    if (key == composite_key({name, all_instances}))
      usage_[usage_rows::services] += now > 0 ? 1 : -1;
    lists.insert(name);
  }
  for (const auto& name : lists) {
    if (txn.contains<service_name_table>(composite_key({name, all_instances})))
      txn.put<service_list_table>(key_prefix({name}), service_text(txn, name, listed_tags_max));
    else
      txn.erase<service_list_table>(key_prefix({name}));
  }
  names_.clear();
  return lists;
}

void catalog_counts::write_nodes(write_transaction& txn) {
  for (const auto& [key, by] : nodes_) {
    if (by.instances == 0 && are_all_zero(by.checks) && are_all_zero(by.own))
      continue;
    const auto before = txn.get<node_count_table>(key).value_or(NodeCounts());
    auto now = before;
    now.set_instances(before.instances() + by.instances);
    add_status_counts(now, by.checks);
    add_own(now, by.own);
    const auto was = own_tally(before).worst();
    const auto is = own_tally(now).worst();
    if (was != is) {
      for (const auto& [status, change] : {std::pair(was, -1), std::pair(is, 1)}) {
        if (status == "critical")
          usage_[usage_rows::nodes_critical] += change;
        else if (status == "warning")
          usage_[usage_rows::nodes_warning] += change;
      }
    }
    if (now.ByteSizeLong() > 0)
      txn.put<node_count_table>(key, now);
    else
      txn.erase<node_count_table>(key);
  }
}

void catalog_counts::write_checks(write_transaction& txn) const {
  for (const auto& [name, changes_of_it] : checks_) {
    if (are_all_zero(changes_of_it))
      continue;
    const auto key = key_prefix({name});
    auto row = txn.get<check_count_table>(key).value_or(HealthCounts());
    for (const auto& [status, by] : changes_of_it) {
      row.set_total(row.total() + by);
      add(row, status, by, &HealthCounts::set_passing, &HealthCounts::set_warning,
          &HealthCounts::set_critical, {row.passing(), row.warning(), row.critical()});
    }
    if (row.total() > 0)
      txn.put<check_count_table>(key, row);
    else
      txn.erase<check_count_table>(key);
  }
}

void catalog_counts::write_usage(write_transaction& txn) const {
  for (const auto& [name, by] : usage_) {
    if (by != 0)
      change_count<usage_table>(txn, name, by);
  }
}

// An older version copies what the state says of itself from a newer server, but not these tables.
bool is_catalog_counted(const transaction& txn) {
  if (!txn.scan<usage_table>().next() && txn.scan<node_table>().next())
    return false;
  return meta_number(txn, meta_rows::catalog_counted) == applied_position(txn).index.value;
}

void count_catalog(write_transaction& txn) {
  for (const auto slot : {service_name_table::slot, service_list_table::slot, usage_table::slot,
                          node_count_table::slot, check_count_table::slot})
    txn.clear(slot);
  catalog_counts all;
  for (auto rows = txn.scan<node_table>(); rows.next();)
    all.change_nodes(1);
  for (auto rows = txn.scan<service_table>(); rows.next();) {
    const auto service = rows.value();
    all.change_service(nullptr, &service);
  }
  for (auto rows = txn.scan<check_table>(); rows.next();) {
    const auto check = rows.value();
    all.change_check(nullptr, &check);
  }
  all.write(txn);
  txn.put<meta_table>(meta_rows::catalog_counted, number_key(applied_position(txn).index.value));
}

// -- reading --------------------------------------------------------------------------------

void read_service_names(const read_transaction& txn, messages::Services& out) {
  std::string start;  // of the keys of the name that was read last
  messages::ServiceTags* service = nullptr;
  for (auto rows = txn.scan<service_name_table>(); rows.next();) {
    const auto key = rows.key();
    if (start.empty() || !key.starts_with(start)) {
      const auto name = first_part(key);
      start = key_prefix({name});
      service = &(*out.mutable_services())[name];
    }
    const auto rest = key.substr(start.size());
    if (rest.starts_with(with_tag))
      service->add_tags(std::string(rest.substr(with_tag.size())));
  }
}

std::string service_names_text(const read_transaction& txn) {
  std::string text = "{";
  for (auto rows = txn.scan<service_list_table>(); rows.next();) {
    if (text.size() > 1)
      text += ',';
    if (rows.raw().empty())
      text += service_text(txn, first_part(rows.key()));
    else
      text += rows.raw();
  }
  return text + "}";
}

std::optional<messages::ServiceChange> listed_service(const transaction& txn,
                                                      const std::string& name) {
  const auto kept = txn.get<service_list_table>(key_prefix({name}));
  if (kept && kept->empty())
    return std::nullopt;
  messages::ServiceChange now;
  now.set_name(name);
  now.set_text(kept ? *kept : service_text(txn, name));
  now.set_is_gone(!kept);
  return now;
}

std::size_t read_instance_count(const read_transaction& txn, std::string_view service) {
  return txn.get<service_name_table>(composite_key({service, all_instances})).value_or(0);
}

void read_usage(const read_transaction& txn, messages::DatacenterUsage& out) {
  const auto count = [&](const std::string& row) {
    return static_cast<std::int64_t>(txn.get<usage_table>(row).value_or(0));
  };
  auto& of_mesh = *out.mutable_connect_service_instances();
  for (const auto* kind : messages::mesh_kinds)
    of_mesh[kind] = 0;
  const auto& kinds = usage_rows::kind_prefix;
  for (auto rows = txn.scan<usage_table>(kinds); rows.next();)
    of_mesh[std::string(rows.key().substr(kinds.size()))] = static_cast<std::int64_t>(rows.value());
  of_mesh["connect-native"] += count(usage_rows::native);
  out.set_services(count(usage_rows::services));
  out.set_service_instances(count(usage_rows::instances));
  out.set_billable_service_instances(count(usage_rows::billable));
  out.set_nodes(count(usage_rows::nodes));
}

NodeCounts read_node_counts(const read_transaction& txn, std::string_view node) {
  return txn.get<node_count_table>(node_table::key(node)).value_or(NodeCounts());
}

void read_health_counts(const read_transaction& txn, messages::CatalogOverview& out) {
  const auto count = [&](const std::string& row) {
    return static_cast<std::int32_t>(txn.get<usage_table>(row).value_or(0));
  };
  auto& nodes = *out.add_nodes();
  nodes.set_total(count(usage_rows::nodes));
  nodes.set_warning(count(usage_rows::nodes_warning));
  nodes.set_critical(count(usage_rows::nodes_critical));
  nodes.set_passing(nodes.total() - nodes.warning() - nodes.critical());
  for (auto rows = txn.scan<check_count_table>(); rows.next();) {
    auto& check = *out.add_checks();
    check = rows.value();
    check.set_name(first_part(rows.key()));
  }
}

}  // namespace troupe::storage
