#include "storage/peering/name_claims.hpp"

#include <algorithm>
#include <string_view>

#include "messages/config_entry/named_peers.hpp"
#include "storage/config_entry/tables.hpp"
#include "storage/peering/tables.hpp"

namespace troupe::storage {

namespace {

// The stored states of a claim.
constexpr std::string_view claim_reserved = "reserved";  // no cluster has had the name yet
constexpr std::string_view claim_used = "used";
constexpr std::string_view claim_released = "released";  // the peering was used, then deleted

using claim_states = std::map<std::string, std::string>;  // by datacenter

std::map<std::string, claim_states> read_name_claims(const transaction& txn) {
  std::map<std::string, claim_states> all;
  const auto prefix = import_index_table::claims();
  for (auto rows = txn.scan<import_index_table>(prefix); rows.next();) {
    const auto name = first_part(rows.key().substr(prefix.size()));
    all[name].emplace(rows.key().substr(import_index_table::claims_to(name).size()), rows.value());
  }
  return all;
}

void plan_name_claim(const transaction& txn, const messages::PeerNameReport& report,
                     const std::string& name, const claim_states& claims, name_claim_plan& plan) {
  const auto is_in = [&](const auto& names) { return std::ranges::count(names, name) > 0; };
  const auto prefix = import_index_table::claims_to(name);
  const auto own = claims.find(report.datacenter());
  const auto before = own == claims.end() ? std::string() : own->second;
  const auto set_own = [&](std::string_view state) {
    if (state != before)
      plan.rows[prefix + report.datacenter()] = state;
  };
  const bool is_used = is_in(report.used()) || before == claim_used || before == claim_released;
  const bool exists = is_in(report.used()) || is_in(report.pending());
  if (!exists && !is_in(report.wanted()))
    return set_own(is_used ? claim_released : std::string_view());
  for (const auto& [datacenter, state] : claims) {
    if (datacenter == report.datacenter())
      continue;
    if (state == claim_released && !is_named_by_entries(txn, name))
      plan.rows[prefix + datacenter] = "";
    else if (state != claim_reserved || !is_in(report.used()))  // an unused token cuts off nobody
      plan.namesakes[name].insert(datacenter);
  }
  if (exists || !plan.namesakes.contains(name))
    set_own(is_used ? claim_used : claim_reserved);
}

}  // namespace

name_claim_plan plan_name_claims(const transaction& txn, const messages::PeerNameReport& report) {
  auto all = read_name_claims(txn);
  for (const auto* names : {&report.used(), &report.pending(), &report.wanted()}) {
    for (const auto& name : *names)
      all.try_emplace(name);
  }
  name_claim_plan plan;
  for (const auto& [name, claims] : all)
    plan_name_claim(txn, report, name, claims, plan);
  return plan;
}

void apply_name_claims(write_transaction& txn, const messages::PeerNameReport& report) {
  for (const auto& [key, state] : plan_name_claims(txn, report).rows) {
    if (state.empty())
      txn.erase<import_index_table>(key);
    else
      txn.put<import_index_table>(key, state);
  }
}

datacenters_by_peer read_peer_datacenters(const transaction& txn) {
  datacenters_by_peer found;
  for (const auto& [name, claims] : read_name_claims(txn)) {
    for (const auto& [datacenter, state] : claims) {
      if (state != claim_released)
        found[name].insert(datacenter);
    }
  }
  return found;
}

bool is_named_by_entries(const transaction& txn, const std::string& peer) {
  for (auto rows = txn.scan<config_entry_table>(); rows.next();) {
    if (folded(rows.raw()).find(peer) == std::string::npos)  // far cheaper than decoding
      continue;
    for (const auto& each : messages::config_entries::peers_named_in(rows.value())) {
      if (folded(each) == peer)
        return true;
    }
  }
  return false;
}

}  // namespace troupe::storage
