#include "gateway/dns/last_results.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "gateway/dns/list_findings.hpp"
#include "messages/limit_reached.hpp"

namespace troupe::gateway::dns {

namespace limits = messages::limits;

namespace {

using instance_span = std::span<const instance_ptr>;

// Leaves out what both begin and end with: the versions of a large service share most instances.
void trim_shared(instance_span& one, instance_span& other) {
  while (!one.empty() && !other.empty() && one.front() == other.front()) {
    one = one.subspan(1);
    other = other.subspan(1);
  }
  while (!one.empty() && !other.empty() && one.back() == other.back()) {
    one = one.first(one.size() - 1);
    other = other.first(other.size() - 1);
  }
}

std::vector<std::uint64_t> sorted_ids(instance_span instances) {
  std::vector<std::uint64_t> ids(instances.size());
  std::ranges::transform(instances, ids.begin(), &instance::id);
  std::ranges::sort(ids);
  return ids;
}

std::vector<std::uint64_t> updated_ids(const std::vector<std::uint64_t>& before,
                                       instance_span removed, instance_span added) {
  auto ids = sorted_ids(added);
  ids.reserve(before.size() - removed.size() + added.size());
  std::ranges::set_difference(before, sorted_ids(removed), std::back_inserter(ids));
  std::ranges::inplace_merge(ids, ids.begin() + std::ssize(added));
  return ids;
}

bool is_same_instance(const instance_ptr& one, const instance_ptr& other) {
  return one->id == other->id && one->tags == other->tags;
}

// A prepared query may select by any of an instance's tags.
void update_untagged(const lookup_result& older, instance_span changed,
                     std::set<std::uint64_t>& untagged) {
  if (!older.tag && !older.rows->of_query)
    return;
  std::unordered_map<std::uint64_t, const instance*> newer;
  for (const auto& each : changed)
    newer.emplace(each->id, each.get());
  for (const auto& each : older.rows->instances) {
    const auto found = newer.find(each->id);
    if (found == newer.end())
      continue;
    const auto& tags = found->second->tags;
    if (older.tag ? std::ranges::binary_search(tags, *older.tag)
                  : std::ranges::includes(tags, each->tags))
      untagged.erase(each->id);
    else
      untagged.insert(each->id);
  }
}

std::size_t memory_of(const std::vector<std::string>& texts) {
  auto bytes = texts.capacity() * sizeof(std::string);
  for (const auto& text : texts)
    bytes += text.capacity();
  return bytes;
}

std::size_t memory_of(instance_span instances) {
  std::size_t bytes = 0;
  for (const auto& each : instances)
    bytes += sizeof(instance) + each->host.capacity() + each->target.capacity() +
             each->node.capacity() + memory_of(each->texts) +
             (2 + each->tags.size()) * sizeof(each->id);
  return bytes;
}

// Without the instances themselves.
std::size_t memory_of(const findings& rows) {
  return sizeof(rows) + 2 * rows.instances.capacity() * sizeof(instance_ptr) +
         (rows.origin ? rows.origin->digests.capacity() * list_origin::bytes_per_row : 0) +
         rows.service.capacity() + memory_of(rows.pointers) + memory_of(rows.datacenters);
}

template <class Index, class Entry>
void unlink_entry(Index& index, const std::string& name, const Entry& kept) {
  const auto others = index.find(name);
  if (others == index.end())
    return;
  std::erase(others->second, &kept);
  if (others->second.empty())
    index.erase(others);
}

// Unset: it is too old to be served.
std::optional<std::chrono::milliseconds> servable_age(std::chrono::steady_clock::duration since,
                                                      std::chrono::milliseconds max_stale) {
  const auto age = std::chrono::ceil<std::chrono::milliseconds>(since);
  if (age > limits::dns_stale_age_max || (max_stale.count() > 0 && age > max_stale))
    return std::nullopt;
  return age;
}

}  // namespace

bool last_results::record(std::string_view key, lookup_result result) {
  if (!result.rows->is_empty()) {
    for (auto& generation : misses_)
      generation.erase(std::hash<std::string_view>()(key));
  } else if (!result.may_lack_rows) {
    record_absence(key, {result.label, result.is_whole ? result.subject : "", result.as_of});
  }
  auto* kept = use(key);
  if (kept != nullptr) {
    kept->is_failing = false;
    kept->no_path_since.reset();
    // The index alone cannot decide: that of a name may fall, and a prepared query has none.
    const auto& known = kept->result;
    if (result.as_of < known.as_of && !actors::is_older(known.position, result.position))
      return !actors::is_older(result.position, known.position);
  } else if (result.rows->is_empty()) {
    // Not stored, so that queries for random names displace nothing.
    if (result.is_whole)
      correct_others(result.subject, result, {}, {});
    return true;
  } else {
    kept = &entries_.emplace_front();
    kept->key = key;
    by_key_.emplace(kept->key, entries_.begin());
    kept->label = result.label;
    if (!kept->label.empty())
      by_label_[kept->label].push_back(kept);
  }
  replace(*kept, std::move(result));
  if (entries_.size() > entries_max_) {
    messages::limit_reached<"dns_stale_entries_max">();
    erase(entries_.back());
  }
  set_bytes_max(bytes_max_);
  return true;
}

void last_results::set_bytes_max(std::size_t bytes) {
  bytes_max_ = bytes;
  while (bytes_ > bytes_max_) {
    messages::limit_reached<"dns_stale_bytes_max">();
    erase(entries_.front().bytes > bytes_max_ ? entries_.front() : entries_.back());
  }
}

void last_results::replace(entry& kept, lookup_result result) {
  const auto& known = kept.result;
  const bool is_same_subject = known.subject == result.subject;
  instance_span removed;
  instance_span added;
  if (known.rows != result.rows) {
    removed = known.rows ? instance_span(known.rows->instances) : instance_span();
    added = result.rows->instances;
    trim_shared(removed, added);
  }
  // The usual case. A prepared query's position never changes, and its order always does.
  const bool is_unchanged = known.rows && is_same_subject && known.position == result.position &&
                            kept.removed.empty() && kept.untagged.empty() &&
                            std::ranges::equal(removed, added, is_same_instance);
  if (!is_unchanged) {
    auto ids = updated_ids(kept.ids, removed, added);
    // The end of a failover says nothing about the instances in the other datacenter.
    if (!is_same_subject && (!known.is_failover || (ids.empty() && !result.failover_failed)))
      correct_others(known.subject, {nullptr, result.as_of}, kept.ids, {});
    correct_others(result.subject, result, kept.ids, ids, added);
    kept.ids = std::move(ids);
    kept.removed.clear();
    kept.untagged.clear();
  }
  if (!is_same_subject) {
    unlink_entry(by_subject_, known.subject, kept);
    if (!result.subject.empty())
      by_subject_[result.subject].push_back(&kept);
  }
  if (known.rows != result.rows) {
    bytes_ -= kept.bytes;
    kept.instance_bytes += memory_of(added) - memory_of(removed);
    // Doubled for the indexes.
    kept.bytes = 2 * (sizeof(entry) + result.subject.size() + result.label.size()) +
                 kept.key.size() + memory_of(*result.rows) + kept.instance_bytes;
    bytes_ += kept.bytes;
  }
  kept.result = std::move(result);
}

void last_results::correct_others(const std::string& subject, const lookup_result& by,
                                  const id_set& before, const id_set& present,
                                  instance_span changed) {
  const auto others = by_subject_.find(subject);
  if (others == by_subject_.end())
    return;
  for (auto* other : others->second) {
    if (&other->ids == &before)
      continue;  // it is being replaced
    const auto& theirs = other->result;
    // A prepared query has no index, and may have its own token and health filter.
    const bool is_comparable = !theirs.rows->of_query;
    if (theirs.as_of > by.as_of &&
        !(is_comparable && actors::is_older(theirs.position, by.position)))
      continue;
    id_set removed;
    for (const auto id : other->ids) {
      const auto is_in = [id](const id_set& ids) { return std::ranges::binary_search(ids, id); };
      if (!is_in(present) &&
          ((by.is_whole && is_comparable) || is_in(before) || is_in(other->removed)))
        removed.push_back(id);
    }
    other->removed = std::move(removed);
    update_untagged(theirs, changed, other->untagged);
  }
}

void last_results::record_failure(std::string_view key, const messages::failure& why,
                                  time_point now) {
  using enum messages::errc;
  auto* kept = use(key);
  if (kept == nullptr || why.code == overloaded || why.code == too_many_requests ||
      why.code == unavailable)
    return;
  kept->is_failing = true;
  // Restarted servers take a while to learn of other datacenters, but one may also be gone for
  // good.
  if (why.code == no_path && !kept->no_path_since)
    kept->no_path_since = now;
  if (!actors::means_outage(why) ||
      (why.code == no_path && now - *kept->no_path_since > limits::dns_stale_no_path_grace))
    erase(*kept);
}

std::optional<findings> last_results::find(std::string_view key,
                                           std::chrono::milliseconds max_stale, time_point now) {
  const auto* kept = use(key);
  if (kept == nullptr || kept->result.rows->is_empty())
    return find_miss(key, max_stale, now);
  const auto age = servable_age(now - kept->result.as_of, max_stale);
  if (!age)
    return std::nullopt;
  auto rows = as_stale(*kept->result.rows, *age);
  std::erase_if(rows.instances, [kept](const instance_ptr& each) {
    return std::ranges::binary_search(kept->removed, each->id) || kept->untagged.contains(each->id);
  });
  return rows.is_empty() ? std::nullopt : std::optional(std::move(rows));
}

void last_results::record_absence(std::string_view key, miss absent) {
  constexpr std::size_t generation_size = 2048;
  if (misses_[0].size() == generation_size)
    misses_[1] = std::exchange(misses_[0], {});
  misses_[0][std::hash<std::string_view>()(key)] = std::move(absent);
}

std::optional<findings> last_results::find_miss(std::string_view key,
                                                std::chrono::milliseconds max_stale,
                                                time_point now) const {
  const auto hash = std::hash<std::string_view>()(key);
  const auto& generation = misses_[misses_[0].contains(hash) ? 0 : 1];
  const auto found = generation.find(hash);
  if (found == generation.end())
    return std::nullopt;
  const auto& absent = found->second;
  const auto has_instances = [&](const auto& index, const std::string& name, time_point since) {
    const auto others = index.find(name);
    return others != index.end() && std::ranges::any_of(others->second, [&](const entry* other) {
             return other->result.as_of >= since && other->removed.size() < other->ids.size();
           });
  };
  const auto age = servable_age(now - absent.as_of, max_stale);
  const bool has_appeared = has_instances(by_subject_, absent.subject, absent.as_of);
  if (!age || has_appeared || !has_instances(by_label_, absent.label, time_point::min()))
    return std::nullopt;
  return as_stale({}, *age);
}

bool last_results::is_failing(std::string_view key) const {
  const auto found = by_key_.find(key);
  return found != by_key_.end() && found->second->is_failing;
}

void last_results::clear() {
  *this = last_results(entries_max_, bytes_max_);
}

last_results::entry* last_results::use(std::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end())
    return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &entries_.front();
}

void last_results::erase(const entry& kept) {
  unlink_entry(by_subject_, kept.result.subject, kept);
  unlink_entry(by_label_, kept.label, kept);
  bytes_ -= kept.bytes;
  entries_.erase(by_key_.extract(kept.key).mapped());
}

}  // namespace troupe::gateway::dns
