#include "storage/intention/read_intention.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "storage/config_entry/tables.hpp"

namespace troupe::storage {

namespace {

using messages::intentions::any_service;

constexpr auto intentions_kind =
    messages::config_entries::kind_traits<messages::ServiceIntentions>::name;

std::string legacy_hash(const messages::Intention& row) {
  std::string text = composite_key(
      {row.id(), row.description(), row.source_name(), row.destination_name(), row.action(), ""});
  for (const auto& [key, value] :
       std::map<std::string, std::string>(row.meta().begin(), row.meta().end()))
    text += key_prefix({key, value});
  const auto digest = sha256(text);
  return {digest.begin(), digest.end()};
}

void sort_by_precedence(intention_rows& rows) {
  std::sort(rows.pointer_begin(), rows.pointer_end(), [](const auto* one, const auto* other) {
    if (one->precedence() != other->precedence())
      return one->precedence() > other->precedence();
    return std::tie(one->source_peer(), one->source_name(), one->destination_name()) <
           std::tie(other->source_peer(), other->source_name(), other->destination_name());
  });
}

void add_intentions(const messages::ServiceIntentions& entry, intention_rows& out) {
  for (const auto& source : entry.sources())
    *out.Add() = to_intention(entry, source);
}

}  // namespace

std::optional<messages::ServiceIntentions> intentions_entry(const transaction& txn,
                                                            std::string_view destination) {
  auto found = txn.get<config_entry_table>(config_entry_table::key(intentions_kind, destination));
  if (!found)
    return std::nullopt;
  return std::move(*found->mutable_service_intentions());
}

std::optional<messages::ServiceIntentions> intentions_entry_with_id(const transaction& txn,
                                                                    std::string_view id) {
  const auto prefix = config_entry_table::of_kind(intentions_kind);
  for (auto rows = txn.scan<config_entry_table>(prefix); !id.empty() && rows.next();) {
    if (rows.raw().find(id) == std::string_view::npos)  // far cheaper than decoding
      continue;
    auto entry = rows.value();
    if (std::ranges::any_of(entry.service_intentions().sources(),
                            [&](const auto& source) { return source.legacy_id() == id; }))
      return std::move(*entry.mutable_service_intentions());
  }
  return std::nullopt;
}

messages::Intention to_intention(const messages::ServiceIntentions& entry,
                                 const messages::SourceIntention& source) {
  const bool is_legacy = !source.legacy_id().empty();
  messages::Intention row;
  row.set_id(source.legacy_id());
  row.set_description(source.description());
  row.set_source_ns("default");
  row.set_source_name(source.name());
  row.set_source_peer(source.peer());
  row.set_source_type(source.type());
  row.set_destination_ns("default");
  row.set_destination_name(entry.name());
  row.set_action(source.action());
  *row.mutable_permissions() = source.permissions();
  if (entry.has_jwt())
    *row.mutable_jwt() = entry.jwt();
  *row.mutable_meta() = is_legacy ? source.legacy_meta() : entry.meta();
  row.set_precedence(source.precedence());
  row.set_created_at(source.legacy_create_time());
  row.set_updated_at(source.legacy_update_time());
  row.set_create_index(static_cast<std::uint64_t>(entry.create_index()));
  row.set_modify_index(static_cast<std::uint64_t>(entry.modify_index()));
  if (is_legacy)
    row.set_hash(legacy_hash(row));
  return row;
}

void read_intentions(const transaction& txn, intention_rows& out) {
  const auto prefix = config_entry_table::of_kind(intentions_kind);
  for (auto rows = txn.scan<config_entry_table>(prefix); rows.next();)
    add_intentions(rows.value().service_intentions(), out);
  sort_by_precedence(out);
}

void match_destination(const transaction& txn, std::string_view destination, intention_rows& out) {
  if (const auto own = intentions_entry(txn, destination); own && destination != any_service)
    add_intentions(*own, out);
  if (const auto for_all = intentions_entry(txn, any_service))
    add_intentions(*for_all, out);
  sort_by_precedence(out);
}

void match_source(const transaction& txn, std::string_view source, intention_rows& out) {
  const auto prefix = config_entry_table::of_kind(intentions_kind);
  const auto lower = folded(source);
  for (auto rows = txn.scan<config_entry_table>(prefix); rows.next();) {
    const auto entry = rows.value();
    for (const auto& each : entry.service_intentions().sources()) {
      if (each.name() != any_service && folded(each.name()) != lower)
        continue;
      auto row = to_intention(entry.service_intentions(), each);
      if (messages::intentions::applies_to(row, source))
        *out.Add() = std::move(row);
    }
  }
  sort_by_precedence(out);
}

}  // namespace troupe::storage
