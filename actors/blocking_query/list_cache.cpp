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

std::size_t entry_overhead(const std::string& name) {
  constexpr std::size_t bookkeeping_bytes = 256;
  return bookkeeping_bytes + name.size();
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

// The rest is for entries without rows.
bool list_cache::has_room(std::size_t cost) const {
  return bytes() + (cost + 1) * cached_list::bytes_per_cost <= account_.bytes_max() / 16 * 15;
}

list_cache::lookup list_cache::find(const storage::read_transaction& txn,
                                    const storage::list_source& source) {
  const auto name = source.name();
  entry known;
  {
    const std::lock_guard lock(mutex_);
    const auto found = entries_.find(name);
    if (found == entries_.end())
      return {nullptr, has_room(0) ? history::unknown : history::no_room};
    known = found->second;
    if (!known.list && !has_room(known.cost))  // not a use, so its cost is measured again
      return {nullptr, history::no_room};
    found->second.is_used = true;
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
  if (!has_read_all(txn) || seen == history::no_room ||
      (seen == history::unknown && cost < cost_min_))
    return false;
  source.changed_keys(txn, {txn.moment(), txn.moment()});  // starts the journal of its tables
  return store(source.name(), {nullptr, txn.moment(), cost}) && cost >= cost_min_;
}

void list_cache::keep(const storage::read_transaction& txn, const storage::list_source& source,
                      cached_list_ptr list) {
  const auto cost = list->bytes / cached_list::bytes_per_cost;
  store(source.name(), {std::move(list), txn.moment(), cost});
}

bool list_cache::store(const std::string& name, entry added) {
  cached_list_ptr replaced;  // freed outside the lock
  const std::lock_guard lock(mutex_);
  if (!entries_.contains(name)) {
    if (bytes() + entry_overhead(name) > account_.bytes_max())
      return false;
    account_.add(entry_overhead(name));
  }
  auto& known = entries_[name];
  if (known.list && known.moment >= added.moment)
    return true;
  account_.remove(known.bytes());
  replaced = std::move(known.list);
  const bool fits = has_room(added.cost);
  known = {fits ? std::move(added.list) : nullptr, added.moment, added.cost};
  account_.add(known.bytes());
  return fits;
}

void list_cache::sweep() {
  std::vector<cached_list_ptr> unused;  // freed outside the lock
  const std::lock_guard lock(mutex_);
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto at = next++;
    if (std::exchange(at->second.is_used, false) && bytes() <= account_.bytes_max())
      continue;
    account_.remove(entry_overhead(at->first) + at->second.bytes());
    unused.push_back(std::move(at->second.list));
    entries_.erase(at);
  }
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
