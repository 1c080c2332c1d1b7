#include "actors/kv_shard/kv_queries.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/blocking_query/keep_if.hpp"
#include "actors/blocking_query/row_selection.hpp"
#include "actors/kv_shard/requests.hpp"
#include "storage/change_set.hpp"
#include "storage/kv/kv_source.hpp"
#include "storage/kv/read_kv.hpp"
#include "storage/kv/read_kv_news.hpp"
#include "storage/meta.hpp"

namespace troupe::actors::reads {

using messages::KvChanges;
using messages::KvChangesQuery;
using messages::KvEntries;
using messages::KvGet;
using messages::KvKeyNames;
using messages::KvKeys;
using messages::KvList;
using messages::KvNews;
using messages::KvNewsQuery;
using messages::filter::expression;
using storage::read_transaction;

namespace {

// A folder without keys also waits for what is written beside it, as in Consul: programs that wait
// for several folders in turn (Spring Cloud Consul) would see no change before the wait for an
// empty one is over.
watch_interest in_folder(const read_transaction& txn, std::string_view prefix) {
  std::string_view watched = prefix;
  if (!prefix.empty() && !storage::has_kv_under(txn, prefix)) {
    watched.remove_suffix(1);  // its own separator
    watched = watched.substr(0, watched.rfind('/') + 1);
  }
  return {.topics = {}, .prefixes = {storage::topics::kv(watched)}};
}

storage::key_filter readable_keys(acl_view& view, std::string_view prefix) {
  if (view.may_read_all(resource::key, prefix))
    return {};
  return {.is_visible = [&view](std::string_view key) { return view.shows(resource::key, key); },
          // The rest of a listed folder matters only for the filtered header.
          .needs_rest =
              [&view](std::string_view folder) {
                return view.reports_filtering() && !view.is_filtered() &&
                       !view.may_read_all(resource::key, folder);
              }};
}

void keep_page(const messages::KvPage& page, KvKeyNames& out) {
  keep_if(*out.mutable_keys(), [&](const std::string& key) { return key > page.after(); });
  if (page.limit() == 0 || static_cast<std::uint32_t>(out.keys_size()) < page.limit())
    return;
  const auto shown = static_cast<int>(page.limit());
  out.mutable_keys()->DeleteSubrange(shown, out.keys_size() - shown);
  out.set_last(out.keys(shown - 1));
}

}  // namespace

std::uint64_t query<KvGet>::run(const read_transaction& txn, const KvGet& get, const expression&,
                                KvEntries& out) {
  auto found = storage::read_kv_entry(txn, get.key());
  if (found.entry)
    out.mutable_entries()->Add(std::move(*found.entry));
  return found.index;
}

watch_interest query<KvGet>::interest(const read_transaction&, const KvGet& get) {
  return {.topics = {storage::topics::kv(get.key())}, .prefixes = {}};
}

std::uint64_t query<KvGet>::version(const read_transaction& txn, const KvGet& get) {
  return storage::key_version(txn, get.key());
}

std::uint64_t query<KvList>::run(const read_transaction& txn, const KvList& list, const expression&,
                                 acl_view& view, const list_output<KvEntries>& to) {
  auto& out = to.reply;
  const auto readable = readable_keys(view, list.prefix());
  if (list.has_page())
    return storage::read_kv_tree(txn, list.prefix(), list.page(), out, readable);
  row_selection rows(txn, to.sharing, *out.mutable_entries());
  std::optional<std::uint64_t> found_at;
  const bool is_whole = rows.load(storage::kv_source(list.prefix()), [&](bool whole) {
    found_at = storage::read_kv_tree(txn, list.prefix(), *out.mutable_entries(),
                                     whole ? storage::key_filter() : readable);
  });
  std::uint64_t largest = 0;
  if (is_whole) {
    rows.keep_if([&](const messages::KvEntry& entry) {
      largest = std::max(largest, entry.modify_index());
      return !readable.hides(entry.key());
    });
  }
  rows.finish(KvEntries::kEntriesFieldNumber);
  return found_at ? *found_at : storage::prefix_index(txn, list.prefix(), largest);
}

watch_interest query<KvList>::interest(const read_transaction& txn, const KvList& list) {
  return in_folder(txn, list.prefix());
}

std::uint64_t query<KvList>::version(const read_transaction& txn, const KvList& list) {
  return list.has_page() ? storage::keys_index(txn) : storage::prefix_version(txn, list.prefix());
}

std::uint64_t query<KvChangesQuery>::run(const read_transaction& txn, const KvChangesQuery& request,
                                         const expression&, acl_view& view, KvChanges& out) {
  const auto& prefix = request.prefix();
  const auto found_at =
      request.has_page()
          ? storage::read_kv_changes(txn, prefix, request.after(), request.page(), out)
          : storage::read_kv_changes(txn, prefix, request.after(), out);
  keep_if(*out.mutable_entries(),
          [&](const auto& row) { return view.shows(resource::key, row.key()); });
  // A tree deleted above the prefix took the prefix with it.
  keep_if(*out.mutable_deleted(), [&](const std::string& key) {
    return view.shows(resource::key, prefix.starts_with(key) ? prefix : key);
  });
  return found_at;
}

watch_interest query<KvChangesQuery>::interest(const read_transaction& txn,
                                               const KvChangesQuery& request) {
  return in_folder(txn, request.prefix());
}

std::uint64_t query<KvNewsQuery>::run(const read_transaction& txn, const KvNewsQuery& request,
                                      recent_changes* recent, std::uint64_t touched_from,
                                      KvNews& out) {
  const auto after = request.options().min_index();
  std::optional<storage::known_changes> known;
  if (recent != nullptr) {
    recent->looked_at(storage::shown_index(txn));
    known = recent->find(
        {storage::topics::kv(request.prefix()), !request.is_one_key(), after, touched_from});
  }
  storage::read_kv_news(txn, request, after, known ? &*known : nullptr, out);
  const bool is_news = out.is_whole() || !out.entries().empty() || !out.removals().empty();
  return is_news ? std::max(out.reached(), after + 1) : after;
}

watch_interest query<KvNewsQuery>::interest(const read_transaction&, const KvNewsQuery& request) {
  const auto topic = storage::topics::kv(request.prefix());
  if (request.is_one_key())
    return {.topics = {topic}, .prefixes = {}};
  return {.topics = {}, .prefixes = {topic}};
}

std::uint64_t query<KvKeys>::run(const read_transaction& txn, const KvKeys& keys, const expression&,
                                 acl_view& view, KvKeyNames& out) {
  if (!keys.session().empty()) {
    const auto found_at = storage::read_locked_keys(txn, keys.session(), keys.prefix(), out);
    view.filter(out);
    keep_page(keys.page(), out);
    return found_at;
  }
  const auto readable = readable_keys(view, keys.prefix());
  if (keys.has_page())
    return storage::read_kv_keys(txn, keys.prefix(), keys.separator(), keys.page(), out, readable);
  return storage::read_kv_keys(txn, keys.prefix(), keys.separator(), *out.mutable_keys(), readable);
}

watch_interest query<KvKeys>::interest(const read_transaction& txn, const KvKeys& keys) {
  return in_folder(txn, keys.prefix());
}

std::uint64_t query<KvKeys>::version(const read_transaction& txn, const KvKeys& keys) {
  return keys.has_page() || !keys.session().empty() ? storage::keys_index(txn)
                                                    : storage::prefix_version(txn, keys.prefix());
}

}  // namespace troupe::actors::reads
