#include "actors/kv_shard/copy_core.hpp"

#include <utility>

namespace troupe::actors::replication {

using messages::KvEntry;
using messages::KvWrite;

std::optional<KvWrite> copy_key(const copy_way& way, const KvEntry* there, const KvEntry* here) {
  const bool is_copy = here != nullptr && here->origin() == way.from;
  if (here != nullptr && !is_copy)
    return std::nullopt;
  KvWrite write;
  auto& entry = *write.mutable_entry();
  // Whoever writes it here in between wins.
  entry.set_modify_index(is_copy ? here->modify_index() : 0);
  const bool is_wanted = there != nullptr && there->origin() != way.to;
  if (!is_wanted) {
    if (!is_copy)
      return std::nullopt;
    entry.set_key(here->key());
    write.set_verb(KvWrite::DELETE_CAS);
    return write;
  }
  if (is_copy && here->value() == there->value() && here->flags() == there->flags())
    return std::nullopt;
  entry.set_key(there->key());
  entry.set_value(there->value());
  entry.set_flags(there->flags());
  entry.set_origin(way.from);
  write.set_verb(KvWrite::CAS);
  return write;
}

namespace {

// Visits each key once, with its entry on either side or null.
template <class Visit>
void for_each_key(const entries& there, const entries& here, Visit visit) {
  auto source = there.begin();
  auto own = here.begin();
  while (source != there.end() || own != here.end()) {
    const bool only_there =
        own == here.end() || (source != there.end() && source->key() < own->key());
    const bool only_here =
        source == there.end() || (own != here.end() && own->key() < source->key());
    visit(only_here ? nullptr : &*source, only_there ? nullptr : &*own);
    if (!only_here)
      ++source;
    if (!only_there)
      ++own;
  }
}

// A null `bound` takes all.
entries take_up_to(entries& rows, const std::string* bound) {
  entries taken;
  for (auto& row : rows) {
    if (bound != nullptr && row.key() > *bound)
      break;
    taken.Add(std::move(row));
  }
  rows.DeleteSubrange(0, taken.size());
  return taken;
}

}  // namespace

std::vector<KvWrite> copy_all(const copy_way& way, const entries& there, const entries& here) {
  std::vector<KvWrite> writes;
  for_each_key(there, here, [&](const KvEntry* at_source, const KvEntry* copied) {
    if (auto write = copy_key(way, at_source, copied))
      writes.push_back(std::move(*write));
  });
  return writes;
}

void paged_comparison::side::add(messages::KvEntries& page) {
  rows.Swap(page.mutable_entries());
  last = page.last();
  is_read = last.empty();
}

std::vector<KvWrite> paged_comparison::take_writes(const copy_way& way) {
  const std::string* bound = nullptr;
  for (const auto* each : {&source, &replica}) {
    if (!each->is_read && (bound == nullptr || each->last < *bound))
      bound = &each->last;
  }
  const auto there = take_up_to(source.rows, bound);
  const auto here = take_up_to(replica.rows, bound);
  for_each_key(there, here, [&](const KvEntry* at_source, const KvEntry* own) {
    if (at_source == nullptr || own == nullptr || at_source->origin() == way.to ||
        own->origin() == way.from)
      return;
    if (shadowed_++ == 0)
      first_shadowed_ = own->key();
  });
  return copy_all(way, there, here);
}

}  // namespace troupe::actors::replication
