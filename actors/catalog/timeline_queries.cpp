#include "actors/catalog/timeline_queries.hpp"

#include <algorithm>
#include <string>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/catalog/requests.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/text/ascii.hpp"
#include "storage/change_set.hpp"
#include "storage/read_indexes.hpp"
#include "storage/timeline/read_timeline.hpp"
#include "storage/timeline/tables.hpp"

namespace troupe::actors::reads {

using messages::Timeline;
using messages::TimelineEntry;
using messages::TimelineQuery;
using messages::filter::expression;
using storage::read_transaction;

std::uint64_t query<TimelineQuery>::run(const read_transaction& txn, const TimelineQuery& request,
                                        const expression& filter, acl_view& view, Timeline& out) {
  const auto& kinds = request.kinds();
  const auto is_named = [](const std::string& wanted, const std::string& name) {
    return wanted.empty() ||
           (wanted.size() == name.size() && messages::folded(wanted) == messages::folded(name));
  };
  const auto is_wanted = [&](const TimelineEntry& entry) {
    return view.shows(entry) &&
           (entry.kind() != messages::timeline_kinds::kv || view.shows_key_name(entry.name())) &&
           entry.time() >= request.since() &&
           (kinds.empty() || std::ranges::find(kinds, entry.kind()) != kinds.end()) &&
           is_named(request.node(), entry.node()) &&
           is_named(request.service(), entry.service_name()) &&
           is_named(request.check(), entry.check_id()) && filter.matches(entry);
  };
  return storage::read_timeline(txn, request, is_wanted, out);
}

watch_interest query<TimelineQuery>::interest(const read_transaction&, const TimelineQuery&) {
  return {.topics = {storage::topics::timeline}, .prefixes = {}};
}

std::uint64_t query<TimelineQuery>::version(const read_transaction& txn, const TimelineQuery&) {
  return storage::largest_index(txn, {storage::index_names::timeline});
}

}  // namespace troupe::actors::reads
