#include "actors/problems/check_reader.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/text/utf8.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/read_indexes.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::actors::problems {

namespace {

using storage::service_table;

std::string first_line(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
  return std::string(m::utf8_front(text.substr(0, text.find_first_of("\r\n")), text_bytes_max));
}

std::string first_url(std::string_view text) {
  text.remove_prefix(std::min({text.size(), text.find("https://"), text.find("http://")}));
  text = text.substr(0, text.find_first_of(" \t\r\n<>\"'"));
  text = text.substr(0, text.find_last_not_of(".,;:!?)") + 1);
  return text.size() > text_bytes_max ? std::string() : std::string(text);
}

failing_check::role role_of(const m::HealthCheck& check) {
  using role = failing_check::role;
  if (check.type() == "alias")
    return role::alias;
  if (check.status() != critical)
    return role::plain;
  if (check.check_id() == m::serf_health_id && check.service_id().empty())
    return role::gossip;
  if (m::is_exclusion(check))
    return role::exclusion;
  return m::is_maintenance(check.check_id()) ? role::maintenance : role::plain;
}

// The instance that a sidecar belongs to; unset for any other row.
std::optional<m::NodeService> owner_of(const storage::read_transaction& txn,
                                       const std::string& node, const m::NodeService& row) {
  if (row.kind() != "connect-proxy")
    return std::nullopt;
  const auto& name = row.proxy().destination_service_name();
  const auto& id = row.proxy().destination_service_id();
  auto owner = txn.get<service_table>(service_table::key(node, id.empty() ? name : id));
  return owner && m::folded(owner->service()) == m::folded(name) ? owner : std::nullopt;
}

void add_check(const storage::read_transaction& txn, const m::HealthCheck& row, last_change since,
               unix_time now, failing_checks& into) {
  failing_check check{.is = role_of(row),
                      .is_critical = row.status() == critical,
                      .name = first_line(row.name()),
                      .text = first_line(row.output().empty() ? row.notes() : row.output()),
                      .runbook = first_url(row.notes()),
                      .since = since.time,
                      .is_of_pod = row.type() == m::kubernetes_sync::readiness_check_type};
  // Without a type, no agent runs it.
  check.has_run =
      row.type().empty() || !row.output().empty() || row.modify_index() != row.create_index();
  check.is_starting = check.is >= failing_check::role::plain && !row.type().empty() &&
                      row.type() != "proxy" && (!check.has_run || since.is_first_result) &&
                      now < since.time + startup_grace;
  if (check.is_starting)
    into.valid_until = std::min(into.valid_until, since.time + startup_grace);
  auto& node = into.nodes[m::folded(row.node())];
  node.name = row.node();
  if (row.service_id().empty())
    return node.checks.push_back(std::move(check));
  auto service = txn.get<service_table>(service_table::key(row.node(), row.service_id()));
  if (!service)
    return;
  if (auto owner = owner_of(txn, row.node(), *service)) {
    check.sidecar = service->service();
    service = std::move(owner);
  }
  auto& instance = node.instances[service->id()];
  instance.service = service->service();
  instance.checks.push_back(std::move(check));
}

// False: there are more than `left`.
bool add_instances(const storage::read_transaction& txn, affected_node& node, std::size_t& left) {
  for (auto rows = txn.scan<service_table>(service_table::of_node(node.name)); rows.next();
       --left) {
    if (left == 0)
      return false;
    if (const auto row = rows.value(); !owner_of(txn, node.name, row))
      node.instances[row.id()].service = row.service();
  }
  return true;
}

}  // namespace

catalog_view catalog_view_of(const storage::read_transaction& txn) {
  const auto services_on = [&txn](const std::string& name) {
    affected_node node{name};
    auto left = rows_read_max;
    add_instances(txn, node, left);
    std::set<std::string> services;
    for (const auto& [id, instance] : node.instances)
      services.insert(instance.service);
    return services;
  };
  return {[&txn](const std::string& service) { return storage::read_instance_count(txn, service); },
          services_on};
}

std::uint64_t check_reader::version(const storage::read_transaction& txn) {
  namespace names = storage::index_names;
  return storage::largest_index(txn, {names::nodes, names::services, names::checks});
}

void check_reader::follow_timeline(const storage::read_transaction& txn) {
  using storage::timeline_table;
  const auto last = txn.last_number<timeline_table>().value_or(0);
  // Entries may have been dropped unread, and a restore renumbers them.
  const auto known = txn.get<timeline_table>(storage::number_key(timeline_read_));
  const bool has_gap = !known || known->index() != timeline_index_;
  if (has_gap)
    tags_.scan(txn);
  const auto next = has_gap ? 1 : timeline_read_ + 1;
  for (auto at = std::max(next, txn.first_number<timeline_table>().value_or(1)); at <= last; ++at) {
    const auto entry = txn.get<timeline_table>(storage::number_key(at));
    if (!entry)
      continue;
    timeline_index_ = entry->index();
    tags_.on_entry(*entry);
    if (!entry->check_id().empty() && entry->session_id().empty())
      since_[storage::check_table::key(entry->node(), entry->check_id())] = {
          unix_time(entry->time()), entry->was().empty()};
  }
  timeline_read_ = last;
}

failing_checks check_reader::read(const storage::read_transaction& txn, unix_time now) {
  using by_status = storage::check_by_status_table;
  follow_timeline(txn);
  const auto known = std::exchange(since_, {});
  failing_checks found;
  found.unheld_tags = tags_.read(txn, now);
  for (const auto status : {critical, warning}) {
    const auto prefix = by_status::of_status(status);
    for (auto rows = txn.scan<by_status>(prefix); !found.is_truncated && rows.next();) {
      found.is_truncated = since_.size() == rows_read_max;
      const std::string key(rows.key().substr(prefix.size()));
      const auto before = known.find(key);
      const auto since = since_[key] = before == known.end() ? last_change{now} : before->second;
      if (const auto check = txn.get<storage::check_table>(key))
        add_check(txn, *check, since, now, found);
    }
  }
  auto left = rows_read_max;
  for (auto& [key, node] : found.nodes) {
    if (!node.checks.empty() && !add_instances(txn, node, left))
      found.is_truncated = true;
    for (const auto& [id, instance] : node.instances)
      found.instance_counts.try_emplace(instance.service);
  }
  for (auto& [service, count] : found.instance_counts)
    count = storage::read_instance_count(txn, service);
  return found;
}

}  // namespace troupe::actors::problems
