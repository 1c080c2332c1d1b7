#include "actors/problems/replacement_reader.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "messages/catalog/check_ids.hpp"
#include "messages/catalog/timeline.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/meta.hpp"
#include "storage/read_indexes.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::actors::problems {

namespace {

using storage::service_table;

constexpr std::size_t reported_marks_bytes_max = std::size_t{64} << 10;
const std::string all_clients;

// Unset: it has no agent. A node that is down during its maintenance is expected back.
std::optional<instance_life> life_of_node(const storage::read_transaction& txn,
                                          const std::string& node) {
  using storage::check_table;
  const auto gossip = txn.get<check_table>(check_table::key(node, m::serf_health_id));
  if (!gossip || !gossip->service_id().empty())
    return std::nullopt;
  const bool is_dead = gossip->status() == critical &&
                       !txn.contains<check_table>(check_table::key(node, m::node_maintenance_id));
  return instance_life{gossip->create_index(), is_dead ? gossip->modify_index() : 0};
}

std::optional<instance_life> life_of_client(const storage::read_transaction& txn,
                                            const std::string& node) {
  return txn.contains<service_table>(service_table::key(node, "consul")) ? std::nullopt
                                                                         : life_of_node(txn, node);
}

// Unset for a sidecar.
std::optional<instance_life> life_of_instance(const storage::read_transaction& txn,
                                              const std::string& key, const m::NodeService& row) {
  const auto node = storage::first_part(key);
  if (owner_of(txn, node, row))
    return std::nullopt;
  return instance_life{row.create_index(), life_of_node(txn, node).value_or(instance_life{}).died};
}

// Indexes become times through the timeline. A death that it no longer has gets no window.
std::uint64_t window_start_in(const storage::read_transaction& txn, const instance_event& born,
                              std::uint64_t died) {
  using storage::timeline_table;
  const auto first = txn.first_number<timeline_table>().value_or(1);
  const auto end = txn.last_number<timeline_table>().value_or(0) + 1;
  const auto at = [&](std::uint64_t number) {
    return txn.get<timeline_table>(storage::number_key(number)).value_or(m::TimelineEntry());
  };
  const auto skip = [&](auto is_earlier) {
    auto low = first;
    for (auto high = end; low < high;) {
      if (const auto middle = std::midpoint(low, high); is_earlier(at(middle)))
        low = middle + 1;
      else
        high = middle;
    }
    return low;
  };
  const auto death = at(skip([&](const auto& each) { return each.index() < died; }));
  if (death.index() != died)
    return died + 1;
  // An agent may register its services before the leader has recorded its join.
  const auto host = life_of_node(txn, storage::first_part(born.key)).value_or(instance_life{});
  const auto joined = std::max(born.index, host.born);
  const auto after_join = skip([&](const auto& each) { return each.index() <= joined; });
  const unix_time age(death.time() - at(std::max(first, after_join - 1)).time());
  const auto from = death.time() - std::clamp<unix_time>(age / 2, 0s, replacement_window).count();
  const auto number = skip([&](const auto& each) { return each.time() < from; });
  const auto entry = at(number);
  auto start = number == end ? died : entry.index();
  const auto node = txn.get<storage::node_table>(storage::node_table::key(entry.node()));
  if (node && entry.kind() == m::timeline_kinds::member && entry.was().empty() &&
      entry.now() == "alive")
    start = std::min(start, std::max(node->create_index(), at(number - 1).index() + 1));
  return std::max(start, born.index + 1);
}

replacement_mark mark_of(const m::ReplacementMark& from) {
  return {{from.died(), from.dead_key()}, {from.born(), from.born_key()}};
}

}  // namespace

std::optional<m::NodeService> owner_of(const storage::read_transaction& txn,
                                       const std::string& node, const m::NodeService& row) {
  if (row.kind() != "connect-proxy")
    return std::nullopt;
  const auto& name = row.proxy().destination_service_name();
  const auto& id = row.proxy().destination_service_id();
  auto owner = txn.get<service_table>(service_table::key(node, id.empty() ? name : id));
  return owner && m::folded(owner->service()) == m::folded(name) ? owner : std::nullopt;
}

void replacement_reader::reset() {
  services_.clear();
  service_of_.clear();
  for (const auto& [service, mark] : marks_)
    unmatched_.insert(service);
}

void replacement_reader::set(const storage::read_transaction& txn, const std::string& service,
                             const std::string& key, std::optional<instance_life> life,
                             unix_time now) {
  services_[service].set(key, life, storage::shown_index(txn), now);
  unmatched_.insert(service);
  if (life)
    service_of_[key] = service;
  else
    service_of_.erase(key);
}

// A service is read whole only once, at its first dead host.
void replacement_reader::track(const storage::read_transaction& txn, const std::string& service,
                               unix_time now) {
  if (!services_.try_emplace(service).second)
    return;
  if (service == all_clients) {
    for (auto nodes = txn.scan<storage::node_table>(); nodes.next();) {
      const std::string node(nodes.key());
      set(txn, service, service_table::of_node(node), life_of_client(txn, node), now);
    }
    return;
  }
  const auto prefix = storage::service_by_name_table::of_name(service);
  for (auto keys = txn.scan<storage::service_by_name_table>(prefix); keys.next();) {
    const std::string key(keys.key().substr(prefix.size()));
    if (const auto row = txn.get<service_table>(key); row && row->service() == service)
      set(txn, service, key, life_of_instance(txn, key, *row), now);
  }
}

void replacement_reader::on_host(const storage::read_transaction& txn, const std::string& node,
                                 unix_time now) {
  const auto key = service_table::of_node(node);
  const auto life = life_of_client(txn, node);
  if (services_.contains(all_clients))
    set(txn, all_clients, key, life, now);
  else if (life && life->died != 0 && !txn.scan<service_table>(key).next())
    track(txn, all_clients, now);
}

void replacement_reader::on_node(const storage::read_transaction& txn, const std::string& node,
                                 unix_time now) {
  on_host(txn, node, now);
  for (auto rows = txn.scan<service_table>(service_table::of_node(node)); rows.next();)
    on_instance(txn, std::string(rows.key()), now);
}

void replacement_reader::on_instance(const storage::read_transaction& txn, const std::string& key,
                                     unix_time now) {
  const auto row = txn.get<service_table>(key);
  const auto known = service_of_.find(key);
  if (known != service_of_.end() && (!row || row->service() != known->second))
    set(txn, std::string(known->second), key, std::nullopt, now);
  if (!row)
    return on_host(txn, storage::first_part(key), now);
  const auto life = life_of_instance(txn, key, *row);
  if (services_.contains(row->service()))
    set(txn, row->service(), key, life, now);
  else if (life && life->died != 0)
    track(txn, row->service(), now);
}

void replacement_reader::match(const storage::read_transaction& txn,
                               const starting_test& is_starting, unix_time now) {
  // A restore has also caused a reset(), so no service has a mark of the former state.
  if (const auto restored = storage::restored_index(txn); restored_index_ != restored) {
    restored_index_ = restored;
    marks_.clear();
    for (const auto& [name, service] : services_)
      unmatched_.insert(name);
  }
  const replacement_facts facts{
      [&](const auto& born, auto died) { return window_start_in(txn, born, died); }, is_starting};
  for (const auto& name : std::exchange(unmatched_, {})) {
    auto& mark = marks_[name];
    const auto found = services_.find(name);
    const bool has_dead = found != services_.end() && found->second.has_dead();
    if (has_dead) {
      auto& service = found->second;
      service.merge(mark);
      service.match(facts, now);
      mark = service.mark();
    } else if (found != services_.end() && found->second.empty()) {
      services_.erase(found);
    }
    // Another server's mark may be ahead of this one's state.
    const bool is_ahead = mark.died.index > storage::shown_index(txn);
    if (is_ahead || (has_dead && found->second.awaits_replacement()))
      unmatched_.insert(name);
    if (!is_ahead && (!has_dead || mark == replacement_mark{}))
      marks_.erase(name);
  }
}

const replacements* replacement_reader::group_of(const std::string& key) const {
  const auto known = service_of_.find(key);
  return known == service_of_.end() ? nullptr : &services_.at(known->second);
}

bool replacement_reader::is_replaced(const std::string& key) const {
  const auto* group = group_of(key);
  return group != nullptr && group->is_replaced(key);
}

bool replacement_reader::is_history(const storage::read_transaction& txn,
                                    const std::string& node) const {
  const auto is_settled = [this](const std::string& key) {
    const auto* group = group_of(key);
    return group != nullptr && group->is_settled(key);
  };
  bool has_instances = false;
  for (auto rows = txn.scan<service_table>(service_table::of_node(node)); rows.next();) {
    has_instances = true;
    if (!is_settled(std::string(rows.key())) && !owner_of(txn, node, rows.value()))
      return false;
  }
  return has_instances ? life_of_node(txn, node).value_or(instance_life{}).died != 0
                       : is_settled(service_table::of_node(node));
}

std::size_t replacement_reader::replaced(const std::string& service) const {
  const auto found = services_.find(service);
  return found == services_.end() ? 0 : found->second.replaced();
}

bool replacement_reader::merge(const m::ReplacementMarks& from) {
  bool has_new = false;
  if (restored_index_ != from.restored_index())
    return has_new;
  for (const auto& each : from.marks()) {
    auto& own = marks_[each.service()];
    if (const auto before = std::exchange(own, own.merged(mark_of(each))); before != own) {
      unmatched_.insert(each.service());
      has_new = true;
    }
  }
  return has_new;
}

m::ReplacementMarks replacement_reader::marks() const {
  m::ReplacementMarks all;
  all.set_restored_index(restored_index_.value_or(0));
  for (const auto& [service, mark] : marks_) {
    auto& added = *all.add_marks();
    added.set_service(service);
    added.set_died(mark.died.index);
    added.set_dead_key(mark.died.key);
    added.set_born(mark.born.index);
    added.set_born_key(mark.born.key);
  }
  all.set_version(std::hash<std::string>()(all.SerializeAsString()));
  return all;
}

m::ReplacementMarks marks_ahead(const m::ReplacementMarks& own, const m::ReplacementMarks& other) {
  m::ReplacementMarks ahead;
  ahead.set_restored_index(own.restored_index());
  ahead.set_version(other.version());
  if (own.version() == other.version())
    return ahead;
  std::unordered_map<std::string_view, replacement_mark> known;
  for (const auto& each : other.marks())
    known[each.service()] = mark_of(each);
  std::size_t bytes = 0;
  for (const auto& each : own.marks()) {
    const auto& theirs = known[each.service()];
    if (theirs.merged(mark_of(each)) == theirs)
      continue;
    bytes += each.ByteSizeLong();
    if (bytes > reported_marks_bytes_max)
      break;
    *ahead.add_marks() = each;
  }
  return ahead;
}

}  // namespace troupe::actors::problems
