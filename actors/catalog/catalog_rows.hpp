// What the catalog and health queries share: selecting rows, and the indexes and topics that they
// depend on.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/query.hpp"
#include "actors/blocking_query/row_selection.hpp"
#include "actors/catalog/nearest_first.hpp"
#include "messages/text/ascii.hpp"
#include "storage/catalog/catalog_sources.hpp"
#include "storage/catalog/read_catalog.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/change_set.hpp"
#include "storage/config_entry/gateway_links.hpp"
#include "storage/config_entry/read_service_config.hpp"
#include "storage/config_entry/topics.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

inline bool reads_whole_catalog(const acl_view& view) {
  return view.may_read_all(resource::node) && view.may_read_all(resource::service);
}

template <class Row>
void keep_readable(acl_view& view, row_selection<Row>& rows) {
  if (!reads_whole_catalog(view))
    rows.keep_if([&](const Row& row) { return view.shows(row); });
}

template <class Row>
void sort_by_distance(const storage::read_transaction& txn, const messages::ReadOptions& options,
                      row_selection<Row>& rows) {
  const auto node_of = [](const Row& row) -> const std::string& {
    if constexpr (std::is_same_v<Row, messages::CheckServiceNode>)
      return row.node().node();
    else
      return row.node();
  };
  rows.visit([&](auto& all) { nearest_first(txn, options.near(), all, node_of); });
}

inline watch_interest in_topics(std::vector<std::string> all) {
  return {.topics = std::move(all), .prefixes = {}};
}

// A query that looks at nodes too once it is told ?node-meta=.
inline watch_interest in_topic(const std::string& topic, const messages::ReadOptions& options) {
  if (options.node_meta().empty())
    return in_topics({topic});
  return in_topics({topic, storage::topics::nodes});
}

inline std::uint64_t with_nodes(const storage::read_transaction& txn, std::uint64_t found_at) {
  return std::max(found_at, storage::largest_index(txn, {storage::index_names::nodes}));
}

// What is not there has the index of all others, and so their changes wake who waits for it, as in
// Consul.
inline watch_interest in_selection(const storage::read_transaction& txn,
                                   const messages::ServiceSelection& selection) {
  std::vector<std::string> all;
  bool has_gateways = false;
  if (selection.by() == messages::ServiceSelection::NAME) {
    all.push_back(storage::topics::service(selection.service()));
  } else {
    const auto gateways = storage::gateways_of(txn, selection);
    has_gateways = !gateways.names.empty();
    all = storage::topics_of(gateways, selection.service());
    all.push_back(storage::topics::connect(selection.service()));
  }
  if (!has_gateways && !storage::has_instances(txn, selection))
    all.push_back(storage::topics::services);
  return in_topics(std::move(all));
}

// With ?merge-central-config, the config entries count too: for the rows, the index and the watch.
template <class Rows>
void merge_config(const storage::read_transaction& txn, const messages::ReadOptions& options,
                  Rows& rows) {
  if (!options.merge_central_config())
    return;
  for (auto& row : rows) {
    if constexpr (requires { row.checks(); })
      storage::merge_stored_config(txn, *row.mutable_service());
    else
      storage::merge_stored_config(txn, row);
  }
}

inline std::uint64_t with_config(const storage::read_transaction& txn,
                                 const messages::ReadOptions& options, std::uint64_t found_at) {
  if (!options.merge_central_config())
    return found_at;
  return std::max(found_at, storage::largest_index(txn, {storage::index_names::config_entries}));
}

inline watch_interest with_config(const messages::ReadOptions& options, watch_interest interest) {
  if (options.merge_central_config()) {
    const auto more = storage::all_service_config_topics();
    interest.topics.insert(interest.topics.end(), more.begin(), more.end());
  }
  return interest;
}

inline bool is_passing(const messages::CheckServiceNode& instance) {
  return std::all_of(instance.checks().begin(), instance.checks().end(),
                     [](const auto& check) { return check.status() == "passing"; });
}

inline const auto& tags_in(const messages::ServiceNode& row) {
  return row.service_tags();
}
inline const auto& tags_in(const messages::CheckServiceNode& row) {
  return row.service().tags();
}

inline constexpr std::uint64_t passing_flag = 1;

// A Bloom filter in the other bits.
inline std::uint64_t tag_flags(const google::protobuf::RepeatedPtrField<std::string>& tags) {
  std::uint64_t flags = 0;
  for (const auto& tag : tags) {
    const auto hash = std::hash<std::string>()(messages::folded(tag));
    flags |= (std::uint64_t{2} << (hash % 63)) | (std::uint64_t{2} << (hash / 63 % 63));
  }
  return flags;
}

inline std::uint64_t instance_flags(const messages::ServiceNode& row) {
  return tag_flags(tags_in(row));
}
inline std::uint64_t instance_flags(const messages::CheckServiceNode& row) {
  return tag_flags(tags_in(row)) | (is_passing(row) ? passing_flag : 0);
}

// For a stream, an instance that is no longer selected is gone.
template <class Predicate>
void add_instance_change(const std::string& row, const Predicate& is_selected, acl_view& view,
                         messages::ServiceHealth& out) {
  auto& instance = *out.add_instances();
  instance.ParseFromString(row);
  if (!view.shows_instance(instance.node().node(), instance.service().service()))
    out.mutable_instances()->RemoveLast();
  else if (!is_selected(instance))
    instance.set_is_gone(true);
}

// Selects the visible instances of a selection. `read` puts them into the response.
template <class Row, class Read>
std::uint64_t read_visible(const storage::read_transaction& txn,
                           const messages::ServiceSelection& selection, const Read& read,
                           acl_view& view, row_selection<Row>& rows) {
  std::optional<std::uint64_t> found_at;
  bool tags_last = !selection.tags().empty();
  const auto read_rows = [&](bool whole) {
    // The filtered header must not reveal the tags of hidden instances.
    tags_last = tags_last && (whole || (view.reports_filtering() && !reads_whole_catalog(view)));
    if (tags_last) {
      auto untagged = selection;
      untagged.clear_tags();
      found_at = read(untagged);
    } else {
      found_at = read(selection);
    }
  };
  if (storage::instance_source::covers(txn, selection))
    rows.load(storage::instance_source(selection, std::is_same_v<Row, messages::CheckServiceNode>),
              read_rows);
  else
    read_rows(false);
  // A proxy has its own name, but reveals where its destination runs.
  if (selection.by() != messages::ServiceSelection::NAME &&
      !view.may_read(resource::service, selection.service()))
    rows.keep_if([](const Row&) { return false; });
  keep_readable(view, rows);
  if (tags_last) {
    rows.keep_flagged(instance_flags, tag_flags(selection.tags()));
    const auto tags = storage::tags_of(selection);
    rows.keep_if([&](const Row& row) { return storage::has_tags(tags_in(row), tags); });
  }
  return found_at ? *found_at : storage::selection_index(txn, selection);
}

}  // namespace troupe::actors::reads
