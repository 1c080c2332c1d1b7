#include "actors/mesh/intention/intention_queries.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/mesh/intention/requests.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/intention/read_intention.hpp"
#include "storage/intention/tables.hpp"
#include "storage/peering/read_peering.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

using messages::filter::expression;
using storage::read_transaction;

namespace {

constexpr auto intentions_kind = m::config_entries::kind_traits<m::ServiceIntentions>::name;

std::uint64_t intentions_index(const read_transaction& txn) {
  return storage::largest_index(txn, {storage::index_names::config_entries});
}

watch_interest all_intentions() {
  return {.topics = {storage::topics::config_entries_of(intentions_kind)}, .prefixes = {}};
}

template <class Names>
watch_interest intentions_to(const Names& destinations) {
  std::set<std::string> topics{
      storage::topics::config_entry(intentions_kind, m::intentions::any_service)};
  for (const auto& name : destinations)
    topics.insert(storage::topics::config_entry(intentions_kind, name));
  return {.topics = {topics.begin(), topics.end()}, .prefixes = {}};
}

void read_one_intention(const read_transaction& txn, const m::IntentionsQuery& request,
                        m::Intentions& out) {
  const bool is_by_id = !request.id().empty();
  const auto entry = is_by_id ? storage::intentions_entry_with_id(txn, request.id())
                              : storage::intentions_entry(txn, request.destination());
  if (!entry)
    return;
  for (const auto& source : entry->sources()) {
    if (is_by_id ? source.legacy_id() == request.id()
                 : source.name() == request.source() && source.peer() == request.source_peer())
      *out.add_intentions() = storage::to_intention(*entry, source);
  }
}

}  // namespace

std::uint64_t query<m::IntentionMatchQuery>::run(const read_transaction& txn,
                                                 const m::IntentionMatchQuery& request,
                                                 const expression& /*filter*/,
                                                 m::IntentionMatches& out) {
  const auto match = request.by_source() ? storage::match_source : storage::match_destination;
  for (const auto& name : request.names())
    match(txn, name, *out.add_matches()->mutable_intentions());
  return intentions_index(txn);
}

watch_interest query<m::IntentionMatchQuery>::interest(const read_transaction& /*txn*/,
                                                       const m::IntentionMatchQuery& request) {
  return request.by_source() ? all_intentions() : intentions_to(request.names());
}

std::uint64_t query<m::IntentionMatchQuery>::version(const read_transaction& txn,
                                                     const m::IntentionMatchQuery& /*request*/) {
  return intentions_index(txn);
}

std::uint64_t query<m::IntentionsQuery>::run(const read_transaction& txn,
                                             const m::IntentionsQuery& request,
                                             const expression& filter, acl_view& view,
                                             m::Intentions& out) {
  if (request.id().empty() && request.destination().empty()) {
    storage::read_intentions(txn, *out.mutable_intentions());
    view.filter(out);
    keep_if(*out.mutable_intentions(), [&](const auto& row) { return filter.matches(row); });
    return intentions_index(txn);
  }
  read_one_intention(txn, request, out);
  const bool exists = !out.intentions().empty();
  view.filter(out);
  if (exists && out.intentions().empty())
    view.refuse({m::errc::forbidden, "Permission denied"});
  return intentions_index(txn);
}

watch_interest query<m::IntentionsQuery>::interest(const read_transaction& /*txn*/,
                                                   const m::IntentionsQuery& request) {
  if (request.destination().empty())
    return all_intentions();
  return {.topics = {storage::topics::config_entry(intentions_kind, request.destination())},
          .prefixes = {}};
}

std::uint64_t query<m::IntentionCheckQuery>::run(const read_transaction& txn,
                                                 const m::IntentionCheckQuery& request,
                                                 const expression& /*filter*/,
                                                 m::IntentionCheck& out) {
  storage::intention_rows rules;
  storage::match_destination(txn, request.destination(), rules);
  const auto parts = m::intentions::split_source_text(request.source());
  const auto source = parts.first;
  const auto peer = parts.second;
  // Nothing is exported to an ambiguous peer, so proxies refuse all its callers.
  out.set_allowed(
      !storage::is_ambiguous_peer(txn, peer) &&
      m::intentions::decide(rules, source, request.by_default().allowed(), peer).is_allowed);
  if (request.explain()) {
    keep_if(rules, [&](const auto& each) { return m::intentions::applies_to(each, source, peer); });
    *out.mutable_intentions() = std::move(rules);
    *out.mutable_by_default() = request.by_default();
  }
  return intentions_index(txn);
}

watch_interest query<m::IntentionCheckQuery>::interest(const read_transaction& /*txn*/,
                                                       const m::IntentionCheckQuery& request) {
  return intentions_to(std::set{request.destination()});
}

std::uint64_t query<m::ObservedPairsQuery>::run(const read_transaction& txn,
                                                const m::ObservedPairsQuery& request,
                                                const expression& filter, acl_view& view,
                                                m::ObservedPairs& out) {
  using table = storage::observed_connection_table;
  for (auto rows = txn.scan<table>(table::of_destination(request.destination())); rows.next();) {
    const auto row = rows.value();
    auto& pair = *out.add_pairs();
    pair.set_source(row.source());
    pair.set_destination(row.destination());
    pair.set_allowed(row.allowed());
    pair.set_source_datacenter(row.source_datacenter());
    pair.set_first_seen(row.first_seen_ns());
    pair.set_last_seen(row.last_seen_ns());
  }
  const auto stored = out.pairs_size();
  view.filter(out);
  if (request.complete() && out.pairs_size() < stored)
    view.refuse({m::errc::forbidden,
                 "Permission denied: some observed connections are hidden; the token needs "
                 "intention:read on their destinations"});
  keep_if(*out.mutable_pairs(), [&](const auto& row) { return filter.matches(row); });
  return storage::largest_index(txn, {storage::index_names::observed_connections});
}

watch_interest query<m::ObservedPairsQuery>::interest(const read_transaction& /*txn*/,
                                                      const m::ObservedPairsQuery& /*request*/) {
  return {.topics = {storage::topics::observed_connections}, .prefixes = {}};
}

}  // namespace troupe::actors::reads
