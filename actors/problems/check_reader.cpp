#include "actors/problems/check_reader.hpp"

#include <algorithm>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/kubernetes_sync.hpp"
#include "messages/cluster/consul_member.hpp"
#include "messages/text/utf8.hpp"
#include "storage/catalog/catalog_counts.hpp"
#include "storage/catalog/catalog_rows.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/lmdb/write_journal.hpp"
#include "storage/read_indexes.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::actors::problems {

namespace {

using storage::check_table;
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
  if (check.check_id() == m::rejection_check_id && check.service_id().empty())
    return role::rejection;
  return m::is_maintenance(check.check_id()) ? role::maintenance : role::plain;
}

// Without a type, no agent runs it.
bool has_result(const m::HealthCheck& row) {
  return row.type().empty() || !row.output().empty() || row.modify_index() != row.create_index();
}

bool is_in_startup(const m::HealthCheck& row, last_change since, unix_time now) {
  return role_of(row) >= failing_check::role::plain && !row.type().empty() &&
         row.type() != "proxy" && (!has_result(row) || since.is_first_result) &&
         now < since.time + startup_grace;
}

void add_check(const storage::read_transaction& txn, const m::HealthCheck& row, last_change since,
               unix_time now, failing_checks& into) {
  failing_check check{.is = role_of(row),
                      .is_critical = row.status() == critical,
                      .name = first_line(row.name()),
                      .text = first_line(row.output().empty() ? row.notes() : row.output()),
                      .runbook = first_url(row.notes()),
                      .since = since.time,
                      .is_starting = is_in_startup(row, since, now),
                      .has_run = has_result(row),
                      .is_of_pod = row.type() == m::kubernetes_sync::readiness_check_type};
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

std::size_t check_reader::instance_count(const storage::read_transaction& txn,
                                         const std::string& service) const {
  const auto all = storage::read_instance_count(txn, service);
  return all - std::min(all, replaced_.replaced(service));
}

catalog_view check_reader::view(const storage::read_transaction& txn) const {
  const auto services_on = [&txn](const std::string& name) {
    affected_node node{name};
    auto left = rows_read_max;
    add_instances(txn, node, left);
    std::set<std::string> services;
    for (const auto& [id, instance] : node.instances)
      services.insert(instance.service);
    return services;
  };
  return {[this, &txn](const std::string& service) { return instance_count(txn, service); },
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
      since_[check_table::key(entry->node(), entry->check_id())] = {unix_time(entry->time()),
                                                                    entry->was().empty()};
  }
  timeline_read_ = last;
}

void check_reader::scan_failing(const storage::read_transaction& txn, const std::string& node) {
  using by_status = storage::check_by_status_table;
  for (const auto status : {critical, warning}) {
    const auto prefix = by_status::of_status(status);
    const auto of_node = node.empty() ? std::string() : check_table::of_node(node);
    for (auto rows = txn.scan<by_status>(prefix + of_node); rows.next();)
      failing_.emplace(status == warning, rows.key().substr(prefix.size()));
  }
}

void check_reader::on_check(const storage::read_transaction& txn, const std::string& key,
                            unix_time now) {
  const auto node = storage::first_part(key);
  if (key == check_table::key(node, m::serf_health_id) ||
      key == check_table::key(node, m::node_maintenance_id))
    replaced_.on_node(txn, node, now);
}

void check_reader::start_over(const storage::read_transaction& txn, unix_time now) {
  failing_.clear();
  history_.clear();
  replaced_.reset();
  scan_failing(txn, {});
  for (const auto& [is_warning, key] : failing_)
    on_check(txn, key, now);
}

void check_reader::match(const storage::read_transaction& txn, unix_time now) {
  follow_timeline(txn);
  replaced_.match(
      txn, [&](const std::string& key) { return has_starting_check(txn, key, now); }, now);
}

void check_reader::follow(const storage::read_transaction& txn, unix_time now) {
  const storage::journal_range range{std::exchange(moment_, txn.moment()), txn.moment()};
  const auto checks = txn.journal().keys(check_table::slot, {}, range);
  const auto instances = txn.journal().keys(service_table::slot, {}, range);
  if (!checks || !instances || has_missed_changes_) {
    has_missed_changes_ = true;
    return;
  }
  const auto revive = [&](const std::string& key) {
    if (const auto node = storage::first_part(key); history_.erase(node) > 0)
      scan_failing(txn, node);
  };
  for (const auto& key : *instances) {
    revive(key);
    replaced_.on_instance(txn, key, now);
  }
  for (const auto& key : *checks) {
    revive(key);
    on_check(txn, key, now);
    failing_.erase({false, key});
    failing_.erase({true, key});
    const auto status = m::folded(txn.get<check_table>(key).value_or(m::HealthCheck()).status());
    if (status == critical || status == warning)
      failing_.emplace(status == warning, key);
  }
  if (!checks->empty() || !instances->empty())
    match(txn, now);
  // What a failed transaction did not find is still there.
  has_missed_changes_ = txn.failed().has_value();
}

bool check_reader::has_starting_check(const storage::read_transaction& txn, const std::string& key,
                                      unix_time now) const {
  const auto row = txn.get<service_table>(key);
  const auto is_starting = [&](const m::HealthCheck& check) {
    const auto known = since_.find(check_table::key(check.node(), check.check_id()));
    return check.status() == critical &&
           is_in_startup(check, known == since_.end() ? last_change{now} : known->second, now);
  };
  return row &&
         std::ranges::any_of(storage::checks_of_instance(txn, storage::first_part(key), row->id()),
                             is_starting);
}

void check_reader::add_failing(const storage::read_transaction& txn, unix_time now,
                               failing_checks& into) {
  const auto known = std::exchange(since_, {});
  std::string current;  // a node that is not history
  for (auto each = failing_.begin(); each != failing_.end() && !into.is_truncated;) {
    const auto key = each->second;
    const auto node = storage::first_part(key);
    if (node != current && (history_.contains(node) || replaced_.is_history(txn, node))) {
      history_.insert(node);
      each = failing_.erase(each);
      continue;
    }
    current = node;
    ++each;
    into.is_truncated = since_.size() == rows_read_max;
    const auto before = known.find(key);
    const auto since = since_[key] = before == known.end() ? last_change{now} : before->second;
    if (const auto check = txn.get<check_table>(key))
      add_check(txn, *check, since, now, into);
  }
}

bool check_reader::drop_replaced(affected_node& node) const {
  if (std::ranges::count(node.checks, failing_check::role::gossip, &failing_check::is) == 0)
    return false;
  if (node.instances.empty())
    return replaced_.is_replaced(service_table::of_node(node.name));
  std::erase_if(node.instances, [&](const auto& each) {
    return replaced_.is_replaced(service_table::key(node.name, each.first));
  });
  return node.instances.empty();
}

failing_checks check_reader::read(const storage::read_transaction& txn, unix_time now) {
  follow(txn, now);
  if (has_missed_changes_)
    start_over(txn, now);
  match(txn, now);
  failing_checks found;
  found.unheld_tags = tags_.read(txn, now);
  add_failing(txn, now, found);
  auto left = rows_read_max;
  for (auto each = found.nodes.begin(); each != found.nodes.end();) {
    auto& node = each->second;
    const bool is_whole = node.checks.empty() || add_instances(txn, node, left);
    found.is_truncated = found.is_truncated || !is_whole;
    const bool is_gone = drop_replaced(node) && is_whole;
    for (const auto& [id, instance] : node.instances)
      found.instance_counts.try_emplace(instance.service);
    each = is_gone ? found.nodes.erase(each) : std::next(each);
  }
  for (auto& [service, count] : found.instance_counts)
    count = instance_count(txn, service);
  has_missed_changes_ = txn.failed().has_value();
  return found;
}

}  // namespace troupe::actors::problems
