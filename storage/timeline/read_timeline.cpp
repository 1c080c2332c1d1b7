#include "storage/timeline/read_timeline.hpp"

#include <algorithm>

#include "messages/catalog/timeline.hpp"
#include "storage/read_indexes.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::storage {

using messages::place_of;
using messages::Timeline;
using messages::timeline_place;
using messages::TimelineEntry;
using messages::TimelineQuery;

namespace {

// The number of the newest row before a place; below `first`: there is none.
std::uint64_t newest_before(const read_transaction& txn, std::uint64_t first, std::uint64_t last,
                            timeline_place place) {
  while (first <= last) {
    const auto middle = first + (last - first) / 2;
    const auto row = txn.get<timeline_table>(number_key(middle));
    if (row && place_of(*row) < place)
      first = middle + 1;
    else
      last = middle - 1;
  }
  return last;
}

std::uint64_t index_of(const read_transaction& txn, const TimelineQuery& query,
                       const Timeline& found) {
  if (!found.entries().empty() && query.page().after().empty())
    return found.entries(0).index();
  const auto newest = largest_index(txn, {index_names::timeline});
  const auto waited_for = query.options().min_index();
  return waited_for == 0 ? newest : std::min(newest, waited_for);
}

}  // namespace

std::uint64_t read_timeline(const read_transaction& txn, const TimelineQuery& query,
                            const std::function<bool(const TimelineEntry&)>& is_wanted,
                            Timeline& out) {
  const auto& page = query.page();
  const auto is_full = [&] {
    return page.limit() != 0 && static_cast<std::uint32_t>(out.entries_size()) >= page.limit();
  };
  const auto first = txn.first_number<timeline_table>().value_or(1);
  auto number = txn.last_number<timeline_table>().value_or(0);
  if (!page.after().empty())
    number = newest_before(txn, first, number,
                           messages::parse_timeline_place(page.after()).value_or(timeline_place()));
  const auto known = query.only_new() ? query.options().min_index() : 0;
  for (; number >= first && !is_full(); --number) {
    auto row = txn.get<timeline_table>(number_key(number));
    if (!row || row->index() <= known)
      break;
    if (is_wanted(*row))
      *out.add_entries() = std::move(*row);
  }
  if (is_full())
    out.set_last(to_text(place_of(*out.entries().rbegin())));
  return index_of(txn, query, out);
}

}  // namespace troupe::storage
