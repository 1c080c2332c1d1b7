// What is imported from one peer, in the shapes of the catalog's reads. It is empty unless the
// peering is established.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/peering/peering.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// The rows that a read depends on.
struct import_scope {
  std::vector<std::string> indexes;
  std::vector<std::string> topics;

  static import_scope everything(std::string_view peer);
  static import_scope listing(std::string_view peer);  // nodes and services, without checks
  static import_scope selection(std::string_view peer, const messages::ServiceSelection& selection);
};

// A node with everything that is imported on it.
struct imported_node {
  messages::Node node;
  std::vector<messages::NodeService> services;  // by ID
  std::vector<messages::HealthCheck> checks;    // by ID
};

class imported_catalog {
 public:
  using visitor = std::function<void(messages::CheckServiceNode&)>;

  imported_catalog(const read_transaction& txn, std::string_view peer);

  std::uint64_t index(const import_scope& scope) const;
  // As in QueryMeta.
  std::int64_t synced_until() const { return synced_until_; }

  // By service, node and ID.
  void for_each(const visitor& visit) const;
  // By node and ID. It ignores `selection.peer`.
  void for_each(const messages::ServiceSelection& selection, const visitor& visit) const;

  std::vector<imported_node> nodes() const;  // by name
  std::optional<imported_node> node(std::string_view name_or_id) const;

 private:
  void visit_row(messages::ImportedInstance row, const visitor& visit) const;
  void for_each_indexed(const std::string& prefix, const visitor& visit) const;

  const read_transaction& txn_;
  std::string peer_;
  std::string id_;  // empty: not established
  std::int64_t synced_until_ = 0;
};

}  // namespace troupe::storage
