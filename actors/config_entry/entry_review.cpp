#include "actors/config_entry/entry_review.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/discovery_chain.hpp"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/config_entry/named_peers.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/mesh/default_splits.hpp"
#include "messages/peering/names.hpp"
#include "storage/catalog/tables.hpp"
#include "storage/config_entry/entry_links.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/name_claims.hpp"
#include "storage/read_indexes.hpp"

namespace troupe::actors::reads {

namespace m = messages;

namespace {

using messages::go_quote;
using messages::config_entries::chain_entries;
using messages::config_entries::chain_redirects;
using storage::config_entry_table;

constexpr std::string_view reviewed_exports_kind = "exported-services";

// What earlier releases stored, and this one refuses.
std::set<std::string> entry_defects(const m::ConfigEntry& entry) {
  auto all = m::config_entries::envoy_defects(entry, m::format_origin::written);
  for (const auto& peer : m::config_entries::peers_named_in(entry)) {
    if (!m::peering::is_valid_peer_name(peer))
      all.insert(m::peering::invalid_peer_name_error(peer));
  }
  return all;
}

bool has_chain_entry(const storage::transaction& txn, const std::string& service) {
  return std::ranges::any_of(storage::chain_entry_kinds, [&](const char* kind) {
    return txn.contains<config_entry_table>(config_entry_table::key(kind, service));
  });
}

// The stored entries, or those after a write.
class export_view {
 public:
  explicit export_view(const storage::transaction& txn, const m::EntryReviewQuery* write = nullptr)
      : entries_([&txn, write](std::string_view kind, const std::string& name) {
          if (write != nullptr && kind == write->kind() &&
              m::folded(name) == m::folded(write->name()))
            return write->has_entry() ? std::optional(write->entry()) : std::nullopt;
          return txn.get<config_entry_table>(config_entry_table::key(kind, name));
        }) {}

  chain_entries& entries() { return entries_; }

  // Services with their peers, in lower case.
  std::set<std::pair<std::string, std::string>> exports() {
    std::set<std::pair<std::string, std::string>> all;
    const auto& entry = entries_.find(reviewed_exports_kind, m::config_entries::default_name);
    for (const auto& service : entry.exported_services().services()) {
      for (const auto& consumer : service.consumers())
        all.emplace(m::folded(service.name()), m::folded(consumer.peer()));
    }
    return all;
  }

  // A failover to a peer is no fault: clusters that fail over to each other both export the
  // service.
  std::string fault(const std::string& service, const std::string& datacenter, bool with_failover) {
    m::DiscoveryChainQuery query;
    query.set_service(service);
    auto& redirects = redirects_.try_emplace(datacenter, entries_, datacenter).first->second;
    const auto chain = m::config_entries::compile_chain(query, {}, redirects);
    if (!chain)  // the state machine refuses that
      return {};
    const auto text = [&](const char* what, const std::string& to) {
      return fmt::format(
          "peer exported service {} contains {} to {}: a peer's connections cannot leave {}",
          go_quote(service), what, go_quote(to), datacenter);
    };
    m::ProxyUpstream upstream;
    m::add_default_splits(*chain, upstream);
    for (const auto& split : upstream.splits()) {
      for (int at = 0; at < split.targets_size() && (at == 0 || with_failover); ++at) {
        const auto& target = chain->targets().at(split.targets(at));
        if (!target.peer().empty() && at == 0)
          return text("cross-peer resolver redirect", target.peer());
        if (target.peer().empty() && target.datacenter() != datacenter)
          return text(at == 0 ? "cross-datacenter resolver redirect" : "cross-datacenter failover",
                      target.datacenter());
      }
    }
    return {};
  }

 private:
  chain_entries entries_;
  std::map<std::string, chain_redirects> redirects_;  // by datacenter
};

// Each check returns why the write is refused; empty: it is not. Earlier releases stored such
// entries, which must stay editable, so only what the write adds counts.
class entry_review {
 public:
  entry_review(const storage::transaction& txn, const m::EntryReviewQuery& write)
      : txn_(txn),
        write_(write),
        before_(txn),
        after_(txn, &write),
        peers_(storage::read_peer_datacenters(txn)) {}

  void run(m::EntryReview& out) {
    for (const auto check :
         {&entry_review::new_defect, &entry_review::foreign_export, &entry_review::broken_export}) {
      if (out.refusal().empty())
        out.set_refusal((this->*check)());
    }
    if (is_of_exports() && !write_.uses_cas() &&
        std::ranges::any_of(peers_, [this](const auto& each) { return is_foreign(each.first); }))
      out.set_cas(m::config_entries::indexes_of(stored()).modified);
  }

 private:
  const m::ConfigEntry& stored() { return before_.entries().find(write_.kind(), write_.name()); }
  bool is_of_exports() const { return write_.kind() == reviewed_exports_kind; }

  // A peering that does not exist yet is expected in the writer's datacenter.
  std::set<std::string> datacenters_of(const std::string& peer) const {
    const auto found = peers_.find(peer);
    return found == peers_.end() ? std::set{write_.origin_datacenter()} : found->second;
  }
  bool is_foreign(const std::string& peer) const {
    return !datacenters_of(peer).contains(write_.origin_datacenter());
  }

  std::string new_defect() {
    const auto known = entry_defects(stored());
    for (const auto& defect : entry_defects(write_.entry())) {
      if (!known.contains(defect))
        return defect;
    }
    return {};
  }

  // A writer that uses check-and-set has seen what it replaces.
  std::string foreign_export() {
    if (!is_of_exports())
      return {};
    const auto before = before_.exports();
    const auto after = after_.exports();
    for (const auto& [service, peer] : before) {
      if (!write_.uses_cas() && !after.contains({service, peer}) && is_foreign(peer))
        return fmt::format(
            "this would remove the export of {} to {}, a peer of datacenter {}: federated "
            "datacenters share this entry. "
            "Keep that export, or use check-and-set or `troupe services export`",
            go_quote(service), go_quote(peer), *datacenters_of(peer).begin());
    }
    const bool is_from_secondary = write_.origin_datacenter() != write_.datacenter();
    for (const auto& [service, peer] : after) {
      if (is_from_secondary && !before.contains({service, peer}) && is_foreign(peer))
        return fmt::format(
            "{} is a peer of datacenter {}: export {} there or in the primary datacenter",
            go_quote(peer), *datacenters_of(peer).begin(), go_quote(service));
    }
    return {};
  }

  // The services whose chains the write may change or export.
  std::set<std::string> affected_services() const {
    if (!is_of_exports())
      return storage::services_leading_to(txn_, write_.name());
    std::set<std::string> names;
    for (const auto* kind : storage::chain_entry_kinds) {
      const auto prefix = config_entry_table::of_kind(kind);
      for (auto rows = txn_.scan<config_entry_table>(prefix); rows.next();)
        names.emplace(rows.key().substr(prefix.size()));
    }
    return names;
  }

  // Where each of these services, and "*", is exported.
  std::map<std::string, std::set<std::string>> exporters(
      export_view& view, const std::set<std::string>& services) const {
    std::map<std::string, std::set<std::string>> found;
    for (const auto& [service, peer] : view.exports()) {
      if (service == "*" || services.contains(service))
        found[service].merge(datacenters_of(peer));
    }
    return found;
  }

  // A mere alias for a remote service must not conflict with "*". Only the local catalog is known.
  bool is_meant_by_wildcard(const std::string& service, const std::string& datacenter) const {
    using by_name = storage::service_by_name_table;
    return datacenter != write_.datacenter() ||
           txn_.scan<by_name>(by_name::of_name(service)).next() ||
           (!is_of_exports() && has_chain_entry(txn_, service));
  }

  std::string broken_export() {
    const auto affected = affected_services();
    auto after = exporters(after_, affected);
    auto before = is_of_exports() ? exporters(before_, affected) : after;
    if (after.empty())
      return {};
    for (const auto& service : affected) {
      for (const auto& datacenter : after["*"]) {
        if (is_meant_by_wildcard(service, datacenter))
          after[service].insert(datacenter);
      }
      for (const auto& datacenter : after[service]) {
        const bool was_exported =
            before[service].contains(datacenter) || before["*"].contains(datacenter);
        if (auto why = new_fault(service, datacenter, was_exported); !why.empty())
          return why;
      }
    }
    return {};
  }

  // A stored failover does not excuse a new redirect.
  std::string new_fault(const std::string& service, const std::string& datacenter,
                        bool was_exported) {
    for (const bool with_failover : {false, true}) {
      auto why = after_.fault(service, datacenter, with_failover);
      if (!why.empty() &&
          (!was_exported || before_.fault(service, datacenter, with_failover).empty()))
        return why;
    }
    return {};
  }

  const storage::transaction& txn_;
  const m::EntryReviewQuery& write_;
  export_view before_;
  export_view after_;
  storage::datacenters_by_peer peers_;
};

}  // namespace

bool needs_entry_review(const std::string& kind, const m::ConfigEntry& entry) {
  const auto& chain = storage::chain_entry_kinds;
  return kind == reviewed_exports_kind ||
         std::find(chain.begin(), chain.end(), kind) != chain.end() ||
         !entry_defects(entry).empty();
}

std::string stored_export_fault(const storage::transaction& txn, const std::string& service,
                                const std::string& datacenter) {
  return has_chain_entry(txn, service) ? export_view(txn).fault(service, datacenter, false) : "";
}

std::uint64_t query<m::EntryReviewQuery>::run(const storage::read_transaction& txn,
                                              const m::EntryReviewQuery& request,
                                              const m::filter::expression& /*filter*/,
                                              m::EntryReview& out) {
  const auto stored =
      request.has_entry() && !request.uses_cas()
          ? txn.get<config_entry_table>(config_entry_table::key(request.kind(), request.name()))
          : std::nullopt;
  if (stored && m::config_entries::are_equal(*stored, request.entry()))
    out.set_is_unchanged(true);
  else if (needs_entry_review(request.kind(), request.entry()))
    entry_review(txn, request).run(out);
  return storage::largest_index(txn, {storage::index_names::config_entries});
}

}  // namespace troupe::actors::reads
