#include "storage/catalog/instance_roles.hpp"

#include <algorithm>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/owned_tags.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/prepared_query/tables.hpp"

namespace troupe::storage {

bool instance_role::replaces(const instance_role& other) const {
  return (is_passing || !other.is_passing) && std::ranges::includes(tags, other.tags) &&
         std::ranges::includes(subsets, other.subsets) &&
         std::ranges::includes(traits, other.traits);
}

bool instance_role::replaces_exactly(const instance_role& other) const {
  return replaces(other) && tags == other.tags && meta == other.meta;
}

selectors_by_service read_query_selectors(const transaction& txn) {
  selectors_by_service all;
  for (auto rows = txn.scan<prepared_query_table>(); rows.next();) {
    const auto query = rows.value().service();
    auto& selectors =
        all[query.service().find("${") == std::string::npos ? folded(query.service()) : ""];
    for (const auto& tag : query.tags()) {
      if (tag.starts_with('!'))
        selectors.absent_tags.insert(tag.substr(1));
    }
    for (const auto& [key, value] : query.service_meta())
      selectors.service_keys.insert(key);
    for (const auto& [key, value] : query.node_meta())
      selectors.node_keys.insert(key);
  }
  return all;
}

role_reader::role_reader(const transaction& txn, const std::string& service,
                         const selectors_by_service& queries)
    : txn_(txn) {
  for (const auto& name : {service, std::string()}) {
    if (const auto found = queries.find(name); found != queries.end())
      queries_.push_back(&found->second);
  }
  const auto entry =
      txn.get<config_entry_table>(config_entry_table::key("service-resolver", service));
  if (!entry)
    return;
  for (const auto& [name, subset] : entry->service_resolver().subsets()) {
    // An invalid filter selects nothing for callers either.
    if (auto filter = messages::filter::expression::compile(
            subset.filter(), *messages::CheckServiceNode::descriptor()))
      subsets_.push_back(*std::move(filter));
  }
}

std::set<std::string> role_reader::traits_of(const messages::NodeService& instance) const {
  std::set<std::string> traits;
  const auto add_pairs = [&traits](const char* kind, const auto& row,
                                   const std::set<std::string>& keys) {
    for (const auto& [key, value] : row.meta()) {
      if (keys.contains(key))
        traits.insert(composite_key({kind, key, value}));
    }
  };
  for (const auto* each : queries_) {
    for (const auto& tag : each->absent_tags) {
      if (!messages::holds_tag(instance, tag))
        traits.insert(composite_key({"without", tag}));
    }
    add_pairs("service", instance, each->service_keys);
    if (const auto node = each->node_keys.empty()
                              ? std::nullopt
                              : txn_.get<node_table>(node_table::key(instance.node())))
      add_pairs("node", *node, each->node_keys);
  }
  return traits;
}

instance_role role_reader::read(const messages::NodeService& instance, bool is_passing) const {
  instance_role role;
  role.is_passing = is_passing;
  for (const auto& tag : instance.tags())
    role.tags.insert(folded(tag));
  role.meta.insert(instance.meta().begin(), instance.meta().end());
  role.traits = traits_of(instance);
  if (subsets_.empty())
    return role;
  // A filter on checks must not see the exclusion that it decides.
  auto whole = whole_instance(txn_, instance);
  auto& checks = *whole.mutable_checks();
  checks.erase(
      std::remove_if(checks.begin(), checks.end(), messages::is_exclusion<messages::HealthCheck>),
      checks.end());
  for (std::size_t at = 0; at < subsets_.size(); ++at) {
    if (subsets_[at].matches(whole))
      role.subsets.insert(at);
  }
  return role;
}

}  // namespace troupe::storage
