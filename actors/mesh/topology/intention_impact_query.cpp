// Which observed connections a change of intentions would cut.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "actors/blocking_query/acl_view.hpp"
#include "actors/mesh/topology/intention_index.hpp"
#include "actors/mesh/topology/queries.hpp"
#include "actors/runtime/outside.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/text/ascii.hpp"
#include "storage/intention/tables.hpp"

namespace troupe::actors::reads {

namespace {

constexpr int listed_cuts = 20;
constexpr std::chrono::hours audited_use_window{24};

// By source and destination: whether the destination has a built-in proxy.
using used_pairs = std::map<std::pair<std::string, std::string>, bool>;

used_pairs read_used_pairs(const storage::read_transaction& txn) {
  used_pairs used;
  m::Traffic traffic;
  query<m::TrafficQuery>::run(txn, {}, {}, traffic);
  const auto has_succeeded = [](const m::TrafficRates& rates) {
    return rates.connections() > rates.failed() || rates.open() > 0;
  };
  for (const auto& edge : traffic.edges()) {
    if (edge.destination().peer().empty() && std::ranges::any_of(edge.history(), has_succeeded))
      used[{m::intentions::source_text(edge.source().name(), edge.source().peer()),
            edge.destination().name()}] |= edge.built_in_destination();
  }
  const auto since = unix_now_ns() - std::chrono::nanoseconds(audited_use_window).count();
  for (auto rows = txn.scan<storage::observed_connection_table>(); rows.next();) {
    if (const auto row = rows.value(); row.allowed() && row.last_seen_ns() > since)
      used.try_emplace({row.source(), row.destination()}, true);
  }
  return used;
}

// Only what decides about a connection: every source's intention gets a copy of the rest.
m::ServiceIntentions proposed_intentions(const storage::read_transaction& txn,
                                         const m::IntentionImpactQuery& request) {
  const auto& given = request.entry();
  const auto stored = request.merge() ? storage::intentions_entry(txn, given.name()) : std::nullopt;
  m::ServiceIntentions entry;
  entry.set_name(given.name());
  if (!(stored ? *stored : given).jwt().providers().empty())
    entry.mutable_jwt();
  std::set<std::pair<std::string, std::string>> seen;
  const auto add_sources = [&](const m::ServiceIntentions& from) {
    for (const auto& each : from.sources()) {
      if (seen.emplace(each.peer(), m::folded(each.name())).second &&
          (!each.action().empty() || !each.permissions().empty()))
        *entry.add_sources() = each;
    }
  };
  add_sources(given);
  if (stored)
    add_sources(*stored);
  return entry;
}

// Empty: some traffic passes.
std::string why_cut(const m::intentions::decision& decided, bool has_built_in_proxy) {
  if (decided.is_allowed)
    return {};
  if (decided.rule == nullptr)
    return "no intention allows it, and the default policy is deny";
  const auto name = fmt::format(
      "the intention {} => {}",
      m::intentions::source_text(decided.rule->source_name(), decided.rule->source_peer()),
      decided.rule->destination_name());
  if (decided.rule->action() == "deny")
    return name + " denies it";
  if (decided.needs_l7 && has_built_in_proxy)
    return name + " has L7 rules, so the destination's built-in proxy denies every connection";
  return {};
}

}  // namespace

std::uint64_t query<m::IntentionImpactQuery>::run(const storage::read_transaction& txn,
                                                  const m::IntentionImpactQuery& request,
                                                  const m::filter::expression& /*filter*/,
                                                  acl_view& view, m::IntentionImpact& out) {
  // No longer name is ever observed.
  if (request.entry().name().size() > m::intentions::observed_name_bytes_max)
    return 1;
  auto used = read_used_pairs(txn);
  const auto changed = m::folded(request.entry().name());
  std::erase_if(used, [&](const auto& each) {
    const auto& destination = each.first.second;
    return (changed != m::intentions::any_service && changed != m::folded(destination)) ||
           !view.may_read(resource::intention, destination);
  });
  if (used.empty() || !txn.spend(static_cast<std::size_t>(request.entry().sources_size())))
    return 1;
  const auto proposed = proposed_intentions(txn, request);
  const topology::intention_index before(txn, request.viewpoint());
  const topology::intention_index after(txn, request.viewpoint(), &proposed);
  for (const auto& [ends, is_built_in] : used) {
    const auto [source, peer] = m::intentions::split_source_text(ends.first);
    auto reason = why_cut(after.decide(source, peer, ends.second), is_built_in);
    if (reason.empty() || !why_cut(before.decide(source, peer, ends.second), is_built_in).empty())
      continue;
    if (out.cut_size() == listed_cuts) {
      out.set_more(out.more() + 1);
      continue;
    }
    auto& cut = *out.add_cut();
    cut.set_source(ends.first);
    cut.set_destination(ends.second);
    cut.set_reason(std::move(reason));
  }
  return 1;
}

}  // namespace troupe::actors::reads
