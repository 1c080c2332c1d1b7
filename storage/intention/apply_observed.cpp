// Records and clears the connections that proxies in audit mode report.
#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "storage/intention/commands.hpp"
#include "storage/intention/tables.hpp"

namespace troupe::storage {

namespace {

// Counts rows only once a report has a new one, which is rare.
class observed_capacity {
 public:
  explicit observed_capacity(const transaction& txn) : txn_(txn) {}

  // Reserves a row. Returns why there is no room; empty: there is.
  std::string reserve(const std::string& destination) {
    namespace bounds = messages::intentions;
    auto& in_all = count({});
    auto& own = count(destination);
    if (in_all >= bounds::observed_rows_max) {
      messages::limit_reached<"observed_rows_max">();
      return fmt::format("this datacenter has reached its limit of {}", bounds::observed_rows_max);
    }
    if (own >= bounds::observed_rows_per_destination_max) {
      messages::limit_reached<"observed_rows_per_destination_max">();
      return fmt::format("{} has reached its limit of {}", messages::go_quote(destination),
                         bounds::observed_rows_per_destination_max);
    }
    ++in_all;
    ++own;
    return {};
  }

 private:
  std::size_t& count(const std::string& destination) {
    const auto [at, is_new] = counts_.try_emplace(destination, 0);
    if (is_new) {
      const auto prefix = observed_connection_table::of_destination(destination);
      for (auto rows = txn_.scan<observed_connection_table>(prefix); rows.next();)
        ++at->second;
    }
    return at->second;
  }

  const transaction& txn_;
  std::map<std::string, std::size_t> counts_;  // by destination; "": all
};

void touch_observed(apply_context& batch) {
  batch.bump(index_names::observed_connections);
  batch.touch(topics::observed_connections);
}

}  // namespace

messages::CommandResult command_traits<messages::ConnectionsObserved>::apply(
    apply_context& batch, messages::ConnectionsObserved& command) {
  auto& txn = batch.txn();
  observed_capacity capacity(txn);
  std::string cause;
  int dropped = 0;
  for (auto& row : *command.mutable_connections()) {
    const auto key = observed_connection_table::key(row);
    if (const auto before = txn.get<observed_connection_table>(key)) {
      row.set_first_seen_ns(before->first_seen_ns());
      row.set_last_seen_ns(std::max(row.last_seen_ns(), before->last_seen_ns()));
    } else if (auto full = capacity.reserve(row.destination()); !full.empty()) {
      cause = std::move(full);
      ++dropped;
      continue;
    }
    txn.put<observed_connection_table>(key, row);
  }
  if (dropped < command.connections_size())
    touch_observed(batch);
  if (dropped == 0)
    return done();
  return refused(fmt::format(
      "{} of {} observed connections were not recorded: {}; make room with `troupe intention "
      "observed -clear`",
      dropped, command.connections_size(), cause));
}

messages::CommandResult command_traits<messages::ObservedConnectionsClear>::apply(
    apply_context& batch, messages::ObservedConnectionsClear& command) {
  auto& txn = batch.txn();
  const auto prefix = observed_connection_table::of_destination(command.destination());
  std::vector<std::string> keys;
  for (auto rows = txn.scan<observed_connection_table>(prefix); rows.next();)
    keys.emplace_back(rows.key());
  for (const auto& key : keys)
    txn.erase<observed_connection_table>(key);
  if (!keys.empty())
    touch_observed(batch);
  return done();
}

}  // namespace troupe::storage
