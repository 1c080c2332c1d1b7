#include "actors/lookup/lookup_core.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "actors/rpc/freshness.hpp"
#include "actors/rpc/results/canonical_bytes.hpp"
#include "messages/error_reason.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::lookup {

namespace {

constexpr std::chrono::seconds listing_interval{5};
// Only the listing shows that the permissions of last known rows have changed.
constexpr std::chrono::seconds outage_listing_interval{1};
constexpr std::chrono::seconds refetch_pause{1};
// A server that has just joined does not list the datacenters that are cut off.
constexpr std::chrono::minutes unlisted_grace{5};

// The low 16 bits of an index: see README.md.
constexpr unsigned content_bits = 16;
constexpr unsigned size_bits = 12;
constexpr int marked_sources_max = 15;

bool is_peer_source(const std::string& name) {
  return !m::peer_of_source(name).empty();
}

bool is_denied(const source& one) {
  return one.error && one.error->code == m::errc::forbidden &&
         one.error->reason != m::error_reason::acl_unavailable;
}

bool is_same_result(const source_rows& one, const source_rows& other) {
  return one.rows && one.meta.index() == other.meta.index() &&
         one.meta.peer_synced_until() == other.meta.peer_synced_until() &&
         canonical_bytes(*one.rows) == canonical_bytes(*other.rows);
}

m::failure unlisted_error(const std::string& name, const m::LookupSources& listing) {
  if (is_peer_source(name) && listing.peers_denied())
    return {m::errc::forbidden, "Permission denied: the token may not read imported services",
            m::error_reason::permission_denied};
  return {m::errc::no_path, {}};
}

}  // namespace

lookup_core::lookup_core(const m::source_list& wanted, bool is_watched,
                         std::optional<std::chrono::milliseconds> last_known_max, time_point now)
    : is_watched_(is_watched),
      last_known_max_(last_known_max),
      listing_due_(now),
      awaited_since_(now) {
  for (const auto& name : wanted)
    wanted_.insert(m::folded(name));
}

bool lookup_core::wants_peers() const {
  return std::ranges::any_of(wanted_, is_peer_source);
}

std::vector<std::string> lookup_core::select(const m::LookupSources& listing) const {
  std::vector<std::string> names;
  for (const auto& name : listing.datacenters()) {
    if (wanted_.contains("*") || wanted_.contains(name))
      names.push_back(name);
  }
  for (auto name : listing.peers()) {
    name += m::peer_source_suffix;
    if (wanted_.contains("*.peer") || wanted_.contains(m::folded(name)))
      names.push_back(std::move(name));
  }
  return names;
}

void lookup_core::on_listing(const m::result<m::LookupSources>& listing, time_point now) {
  if (is_watched_)
    listing_due_ =
        now + (meta_.gaps().last_known().empty() ? listing_interval : outage_listing_interval);
  const bool is_first = own_datacenter_.empty();
  if (!listing) {
    if (is_first || listing.error().code == m::errc::forbidden)
      refusal_ = listing.error();
    return;
  }
  note_grants(*listing, now);
  own_datacenter_ = listing->datacenters().empty() ? "?" : listing->datacenters(0);
  const auto before = std::exchange(sources_, {});
  std::set<std::string> taken;
  for (const auto& name : select(*listing)) {
    const auto known = std::ranges::find(before, name, &source::name);
    const bool is_new = known == before.end() || known->due == time_point::max();
    sources_.push_back(is_new ? source{.name = name} : *known);
    sources_.back().listed = now;
    taken.insert(m::folded(name));
    if (is_new && !is_first)
      awaited_since_ = now;
  }
  for (const auto& each : before) {
    const bool stays = each.last.rows && !is_peer_source(each.name) &&
                       (wanted_.contains(each.name) || now - each.listed < unlisted_grace);
    if (stays && taken.insert(each.name).second)
      sources_.push_back(each);
  }
  for (const auto& name : wanted_) {
    if (name != "*" && (name != "*.peer" || listing->peers_denied()) && !taken.contains(name))
      sources_.push_back(
          {.name = name, .error = unlisted_error(name, *listing), .due = time_point::max()});
  }
  // Distances drift, and another order is no news.
  const auto is_same = [](const source& one, const source& other) {
    return one.name == other.name && one.due == other.due && is_denied(one) == is_denied(other);
  };
  if (is_first || !std::ranges::is_permutation(before, sources_, is_same))
    summarize(now);
}

void lookup_core::note_grants(const m::LookupSources& listing, time_point now) {
  const auto grants = listing.grants() ^ listing.meta().position().rights();
  const bool has_changed = std::exchange(grants_, grants).value_or(grants) != grants;
  for (auto& each : sources_) {
    if (!std::exchange(each.has_new_rights, false) && has_changed)
      each.has_former_rights = true;
  }
  if (has_changed)
    drop_unreachable_rows(now);
}

// Only their own datacenter could filter them again: a policy may apply there alone.
void lookup_core::drop_unreachable_rows(time_point now) {
  bool has_dropped = false;
  for (auto& each : sources_) {
    if (each.error && std::exchange(each.last, {}).rows)
      has_dropped = true;
  }
  if (has_dropped)
    summarize(now);
}

void lookup_core::list_by(time_point due) {
  if (listing_due_ != time_point::max())
    listing_due_ = std::min(listing_due_, due);
}

void lookup_core::on_time(time_point now) {
  if (now >= next_expiry_)
    summarize(now);
}

void lookup_core::on_fetched(std::uint64_t fetch, m::result<source_rows> response, time_point now) {
  const auto found = std::ranges::find(sources_, fetch, &source::fetch);
  if (found == sources_.end())
    return;
  found->fetch = 0;
  if (response) {
    const bool is_same =
        !std::exchange(found->error, std::nullopt) && is_same_result(found->last, *response);
    const auto before = std::exchange(found->last, *std::move(response));
    found->has_former_rights = false;
    if (before.rows && before.meta.position().rights() != found->last.meta.position().rights()) {
      found->has_new_rights = true;
      drop_unreachable_rows(now);
      list_by(now);
    }
    if (is_same)
      return;
    if (is_watched_)
      found->due = now;
    return summarize(now);
  }
  const auto& why = response.error();
  if (why.code == m::errc::forbidden &&
      (found->name == own_datacenter_ || is_peer_source(found->name)))
    refusal_ = why;
  const auto before = std::pair(found->error.has_value(), is_denied(*found));
  found->error = why;
  found->last.current_until = std::min(found->last.current_until, now);
  if (is_denied(*found) || found->has_former_rights)
    found->last = {};
  if (before == std::pair(true, is_denied(*found)))
    return;
  list_by(now);
  summarize(now);
}

lookup_core::duties lookup_core::take_duties(time_point now) {
  duties due;
  due.list_sources = listing_due_ <= now;
  if (due.list_sources)
    listing_due_ = time_point::max();
  for (auto& each : sources_) {
    if (each.fetch != 0 || each.due > now)
      continue;
    each.fetch = ++fetches_;
    each.due = is_watched_ ? now + refetch_pause : time_point::max();
    // After a failure it does not block, so that the recovery shows at once.
    due.fetches.push_back({each.fetch, each.name, each.error ? 0 : each.last.meta.index(),
                           each.last.meta.position().rights()});
  }
  return due;
}

time_point lookup_core::next_deadline() const {
  auto next = std::min(listing_due_, next_expiry_);
  for (const auto& each : sources_) {
    if (each.fetch == 0)
      next = std::min(next, each.due);
  }
  return next;
}

void lookup_core::summarize(time_point now) {
  ++revision_;
  meta_.Clear();
  meta_.set_known_leader(true);
  is_awaiting_ = has_rows_ = false;
  auto& gaps = *meta_.mutable_gaps();
  std::uint64_t sum = 1;
  std::uint64_t bytes = 0;
  next_expiry_ = time_point::max();
  for (auto& each : sources_) {
    const auto& [rows, meta, current_until, size] = each.last;
    is_awaiting_ = is_awaiting_ || (!rows && !each.error);
    const bool is_current = rows && current_until == time_point::max();
    if (!is_current)
      (is_denied(each) ? gaps.add_denied() : gaps.add_unreachable())->assign(each.name);
    auto expires = time_point::max();
    if (rows && !is_current && last_known_max_)
      expires = current_until + *last_known_max_;
    each.is_marked = expires != time_point::max();
    each.shows_rows = rows && now < expires;
    if (!each.shows_rows)
      continue;
    next_expiry_ = std::min(next_expiry_, expires);
    if (!is_current)
      gaps.add_last_known(each.name);
    has_rows_ = true;
    sum += meta.index();
    bytes += size;
    meta_.set_known_leader(meta_.known_leader() && meta.known_leader());
    meta_.set_last_contact_ms(std::max(meta_.last_contact_ms(), meta.last_contact_ms()));
    meta_.set_filtered(meta_.filtered() || meta.filtered());
    meta_.set_consistency(std::max(meta_.consistency(), meta.consistency()));
  }
  const auto marked =
      static_cast<std::uint64_t>(std::min(gaps.last_known_size(), marked_sources_max));
  meta_.set_index(sum << content_bits | marked << size_bits | bytes % (1U << size_bits));
}

// An invalid request fails wherever it arrives, which says more than an outage.
m::failure lookup_core::first_error() const {
  for (const auto& each : sources_) {
    if (each.error && !means_outage(*each.error))
      return *each.error;
  }
  if (sources_.empty())
    return {m::errc::timed_out, "no server listed the datacenters within the deadline"};
  return {m::errc::no_server, "no datacenter responded; unreachable or unknown: " +
                                  m::sources_text(meta_.gaps().unreachable())};
}

m::result<void> lookup_core::check_complete() const {
  const auto& gaps = meta_.gaps();
  if (!gaps.denied().empty())
    return m::failure{m::errc::forbidden, "Permission denied by " + m::sources_text(gaps.denied()),
                      m::error_reason::permission_denied};
  if (!gaps.unreachable().empty())
    return m::failure{m::errc::unavailable, "the lookup is incomplete; unreachable or unknown: " +
                                                m::sources_text(gaps.unreachable())};
  return {};
}

m::result<time_point> lookup_core::response_time(const lookup_caller& caller,
                                                 time_point now) const {
  if (refusal_)
    return *refusal_;
  if (is_awaiting_ && now < awaited_since_ + caller.deadline)
    return awaited_since_ + caller.deadline;
  if (!has_rows_ && (own_datacenter_.empty() || !sources_.empty()))
    return first_error();
  if (auto complete = caller.allows_partial ? m::result<void>() : check_complete(); !complete)
    return complete.error();
  // The caller may have come by a faster way.
  if (caller.min_index >> content_bits > meta_.index() >> content_bits &&
      (caller.revision == 0 || caller.revision > revision_) &&
      now < caller.arrived + caller.deadline)
    return caller.arrived + caller.deadline;

  const bool is_news =
      caller.min_index != meta_.index() || (caller.revision != 0 && caller.revision != revision_);
  return is_news ? now : caller.until;
}

}  // namespace troupe::actors::lookup
