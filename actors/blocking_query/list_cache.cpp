#include "actors/blocking_query/list_cache.hpp"

#include <algorithm>

#include "actors/runtime/io_thread.hpp"

namespace troupe::actors::reads {

namespace {

constexpr std::size_t pointer_copies_per_cost = 16;

bool has_read_all(const storage::read_transaction& txn) {
  return txn.rows_left() != 0 && !txn.failed();
}

std::size_t bytes_in_list(const keyed_row& row) {
  return row.bytes() + sizeof(cached_list::row) + sizeof(std::string) + row.key.size();
}

// `before` with the rows of these keys read again. Null: the transaction gave up.
cached_list_ptr reread_rows(const storage::read_transaction& txn,
                            const storage::list_source& source, const cached_list_ptr& before,
                            std::vector<std::string> keys) {
  if (!txn.spend(keys.size() + before->rows.size() / pointer_copies_per_cost))
    return nullptr;
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::shared_ptr<cached_list> after;
  auto next = before->rows.begin();
  const auto end = before->rows.end();
  for (auto& key : keys) {
    auto row = source.read_row(txn, key);
    const auto place =
        std::partition_point(next, end, [&](const auto& one) { return one->key < key; });
    const bool was_listed = place != end && (*place)->key == key;
    if (!row && !was_listed)
      continue;
    if (!after) {
      after = std::make_shared<cached_list>();
      after->rows.reserve(before->rows.size() + keys.size());
      after->bytes = before->bytes;
    }
    after->rows.insert(after->rows.end(), next, place);
    next = place;
    if (was_listed)
      after->bytes -= bytes_in_list(**next++);
    if (row)
      after->add(std::make_shared<const keyed_row>(std::move(key), std::move(row)));
  }
  if (!has_read_all(txn))
    return nullptr;
  if (!after)
    return before;
  after->rows.insert(after->rows.end(), next, end);
  return after;
}

}  // namespace

void cached_list::add(row one) {
  bytes += bytes_in_list(*one);
  rows.push_back(std::move(one));
}

std::size_t list_cache::entry::bytes() const {
  constexpr std::size_t bookkeeping_bytes = 256;
  return bookkeeping_bytes + name.size() + (latest.list ? latest.list->bytes : 0);
}

list_cache::lookup list_cache::find(const storage::read_transaction& txn,
                                    const storage::list_source& source) {
  const auto name = source.name();
  version known;
  {
    const std::lock_guard lock(mutex_);
    const auto found = by_name_.find(name);
    if (found == by_name_.end())
      return {};
    known = found->second->latest;
    if (!fits(known.cost))  // not a use, so the verdict expires
      return {nullptr, history::too_large};
    found->second->is_used = true;
    entries_.splice(entries_.end(), entries_, found->second);
  }
  // With more writes than that, reading the whole list is cheaper.
  const storage::journal_range range{known.moment, txn.moment(),
                                     std::max(known.cost, messages::limits::cached_list_cost_min)};
  auto keys = source.changed_keys(txn, range);
  if (!keys || !known.list) {
    if (known.cost >= txn.rows_left())
      txn.spend(known.cost);  // a worker would have to start over
    return {nullptr, keys ? history::repeated : history::overrun};
  }
  auto list = reread_rows(txn, source, known.list, std::move(*keys));
  if (list && range.to > range.from)
    keep(txn, source, list);
  return {std::move(list), history::repeated};
}

bool list_cache::note_read(const storage::read_transaction& txn, const storage::list_source& source,
                           history seen, std::size_t cost) {
  if (!has_read_all(txn) || seen == history::too_large ||
      (seen == history::unknown && cost < cost_min_))
    return false;
  source.changed_keys(txn, {txn.moment(), txn.moment()});  // starts the journal of its tables
  store(txn, {source.name(), {nullptr, txn.moment(), cost}});
  return cost >= cost_min_ && fits(cost) && has_read_all(txn);
}

void list_cache::keep(const storage::read_transaction& txn, const storage::list_source& source,
                      cached_list_ptr list) {
  entry added{source.name(), {std::move(list), txn.moment()}};
  added.latest.cost = added.bytes() / cached_list::bytes_per_cost;
  if (!fits(added.latest.cost))
    added.latest.list.reset();
  store(txn, std::move(added));
}

void list_cache::store(const storage::read_transaction& txn, entry added) {
  entry_list removed;
  const std::lock_guard lock(mutex_);
  auto replaced = entries_.end();
  if (const auto found = by_name_.find(added.name); found != by_name_.end()) {
    replaced = found->second;
    if (replaced->latest.list && replaced->latest.moment >= added.latest.moment)
      return;
    entries_.splice(entries_.end(), entries_, replaced);
  }
  const auto freed = replaced == entries_.end() ? 0 : replaced->bytes();
  while (bytes_ - freed + added.bytes() > bytes_max_) {
    // Freeing a list takes time too.
    if (entries_.begin() == replaced ||
        !txn.spend(entries_.front().bytes() / cached_list::bytes_per_cost))
      return;
    remove(entries_.begin(), removed);
  }
  if (replaced != entries_.end())
    remove(replaced, removed);
  bytes_ += added.bytes();
  const auto at = entries_.insert(entries_.end(), std::move(added));
  by_name_.emplace(at->name, at);
}

void list_cache::remove(entry_list::iterator at, entry_list& removed) {
  bytes_ -= at->bytes();
  by_name_.erase(at->name);
  removed.splice(removed.end(), entries_, at);
}

void list_cache::sweep() {
  entry_list removed;
  const std::lock_guard lock(mutex_);
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto at = next++;
    if (!std::exchange(at->is_used, false))
      remove(at, removed);
  }
}

std::size_t list_cache::bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

void sweep_periodically(io_thread& home, const std::weak_ptr<list_cache>& cache,
                        const storage::environment& state) {
  home.post_after(messages::limits::cached_list_unused_min, [&home, cache, &state] {
    const auto alive = cache.lock();
    if (!alive)
      return;
    state.journal().sweep();
    if (alive->bytes() != 0)
      home.run_beside([alive] { alive->sweep(); }, [] {});
    sweep_periodically(home, cache, state);
  });
}

}  // namespace troupe::actors::reads
