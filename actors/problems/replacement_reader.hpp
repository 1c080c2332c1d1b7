// Follows the instances of the services that have had a dead host, and finds the replaced ones.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>

#include "actors/problems/replacements.hpp"
#include "messages/catalog/catalog.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::problems {

// The instance that a sidecar belongs to; unset for any other row.
std::optional<m::NodeService> owner_of(const storage::read_transaction& txn,
                                       const std::string& node, const m::NodeService& row);

// A dead node without instances is judged as an instance of a service without a name, to which all
// client nodes belong. Its key is service_table::of_node().
class replacement_reader {
 public:
  using starting_test = std::function<bool(const std::string& key)>;

  // For when the changes are unknown. It keeps the marks, and needs on_node() for each dead node.
  void reset();
  // Its gossip check or its maintenance has changed.
  void on_node(const storage::read_transaction& txn, const std::string& node, unix_time now);
  void on_instance(const storage::read_transaction& txn, const std::string& key, unix_time now);
  void match(const storage::read_transaction& txn, const starting_test& is_starting, unix_time now);

  bool is_replaced(const std::string& key) const;
  // It is dead, and nothing on it will need attention again unless its rows change.
  bool is_history(const storage::read_transaction& txn, const std::string& node) const;
  std::size_t replaced(const std::string& service) const;

  // True: some were new, and need a match().
  bool merge(const m::ReplacementMarks& from);
  m::ReplacementMarks marks() const;

 private:
  const replacements* group_of(const std::string& key) const;
  void on_host(const storage::read_transaction& txn, const std::string& node, unix_time now);
  void track(const storage::read_transaction& txn, const std::string& service, unix_time now);
  void set(const storage::read_transaction& txn, const std::string& service, const std::string& key,
           std::optional<instance_life> life, unix_time now);

  std::unordered_map<std::string, replacements> services_;
  std::unordered_map<std::string, std::string> service_of_;  // by key, of those in services_
  std::set<std::string> unmatched_;                          // services that match() must visit
  std::map<std::string, replacement_mark> marks_;            // by service
  std::optional<std::uint64_t> restored_index_;              // for which marks_ hold
};

// The marks of `own` that `other` has not reached, as many as fit into a report.
m::ReplacementMarks marks_ahead(const m::ReplacementMarks& own, const m::ReplacementMarks& other);

}  // namespace troupe::actors::problems
