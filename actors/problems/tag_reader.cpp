#include "actors/problems/tag_reader.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/owned_tags.hpp"
#include "messages/catalog/timeline.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::problems {

namespace {

bool is_in_discovery(const storage::read_transaction& txn, const m::NodeService& row) {
  const auto whole = storage::whole_instance(txn, row);
  return std::ranges::none_of(whole.checks(),
                              [](const auto& check) { return check.status() == critical; });
}

// One that was never held, such as "replica" of a single database, is no outage.
m::Problem unheld_tag(const std::string& service, const std::string& tag, bool was_held) {
  return make_problem({.kind = "tag_unheld",
                       .severity = was_held ? critical : warning,
                       .title = "No healthy instance of " + service + " has the tag " + tag,
                       .service = service,
                       .subject = tag,
                       .caused_by = {outage_of(service)},
                       .arguments = {service}});
}

}  // namespace

void tag_reader::scan(const storage::read_transaction& txn) {
  for (auto rows = txn.scan<storage::service_table>(); rows.next();) {
    if (rows.raw().find(m::owned_tag_key) != std::string_view::npos)
      services_[m::folded(rows.value().service())].index = 0;
  }
}

void tag_reader::on_entry(const m::TimelineEntry& entry) {
  if (entry.kind() != m::timeline_kinds::tag)
    return;
  auto& service = services_[m::folded(entry.service_name())];
  if (entry.was() == "set")
    service.held.insert(entry.name());
}

bool tag_reader::update(const storage::read_transaction& txn, const std::string& name,
                        unix_time now, tagged_service& service) {
  const auto index = storage::largest_index(txn, {storage::index_names::service(name)});
  if (std::exchange(service.index, index) == index)
    return true;
  std::map<std::string, std::string> owned;  // to the service's own spelling
  std::set<std::string> healthy;
  const auto prefix = storage::service_by_name_table::of_name(name);
  for (auto keys = txn.scan<storage::service_by_name_table>(prefix); keys.next();) {
    const auto row = txn.get<storage::service_table>(keys.key().substr(prefix.size()));
    if (!row || row->kind() == "connect-proxy")
      continue;
    for (auto& tag : m::owned_tags(*row))
      owned.try_emplace(std::move(tag), row->service());
    for (const auto& each : row->tags()) {
      const auto& tag = *service.held.insert(m::folded(each)).first;
      if (!healthy.contains(tag) && is_in_discovery(txn, *row))
        healthy.insert(tag);
    }
  }
  std::erase_if(service.held, [&](const auto& tag) { return !owned.contains(tag); });
  const auto before = std::exchange(service.problems, {});
  for (const auto& [tag, spelling] : owned) {
    if (healthy.contains(tag))
      continue;
    auto& problem = service.problems[tag] = unheld_tag(spelling, tag, service.held.contains(tag));
    problem.set_since(before.contains(tag) ? before.at(tag).since() : now.count());
  }
  return !owned.empty();
}

problem_set tag_reader::read(const storage::read_transaction& txn, unix_time now) {
  problem_set found;
  for (auto each = services_.begin(); each != services_.end();) {
    const bool has_tags = update(txn, each->first, now, each->second);
    for (const auto& [tag, problem] : each->second.problems)
      found.push_back(problem);
    each = has_tags ? std::next(each) : services_.erase(each);
  }
  return found;
}

}  // namespace troupe::actors::problems
