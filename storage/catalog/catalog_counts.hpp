// What lists tell of the catalog without a look at its rows: which services there are and with
// which tags, how many instances, and how many checks are in which state. Counted at each write,
// and written once a batch. Made anew from the rows where another version has written the state
// since.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "messages/catalog/catalog.pb.h"
#include "messages/catalog/overview.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::storage {

// What a batch changes of it.
class catalog_counts {
 public:
  void change_nodes(int by);
  // An instance or a check comes, changes or goes. Null: there was none before, or is none now.
  void change_service(const messages::NodeService* before, const messages::NodeService* now);
  void change_check(const messages::HealthCheck* before, const messages::HealthCheck* now);

  // What a part of the batch changed.
  void absorb(const catalog_counts& part);
  void clear() { *this = {}; }
  // Adds it to what is stored, and is empty then.
  void write(write_transaction& txn);
  // Only the list of services; the names that it shows otherwise now.
  std::set<std::string> write_names(write_transaction& txn);

 private:
  struct node_changes {
    int instances = 0;
    std::map<std::string, int> checks;  // by their status
    std::map<std::string, int> own;     // of the node itself
  };
  using changes = std::map<std::string, std::int64_t>;

  void write_nodes(write_transaction& txn);
  void write_checks(write_transaction& txn) const;
  void write_usage(write_transaction& txn) const;

  changes names_;  // by the keys of service_name_table
  changes usage_;
  std::map<std::string, node_changes> nodes_;
  std::map<std::string, std::map<std::string, int>> checks_;  // by name, then status
};

// Whether they were counted up to the last applied entry.
bool is_catalog_counted(const transaction& txn);
void count_catalog(write_transaction& txn);

// Each costs what it tells.
void read_service_names(const read_transaction& txn, messages::Services& out);
// The same as JSON: {"web":["blue"]}
std::string service_names_text(const read_transaction& txn);
// Of one name, as it is listed now; unset: it has too many tags to write them at each change.
std::optional<messages::ServiceChange> listed_service(const transaction& txn,
                                                      const std::string& name);
std::size_t read_instance_count(const read_transaction& txn, std::string_view service);
void read_usage(const read_transaction& txn, messages::DatacenterUsage& out);
messages::NodeCounts read_node_counts(const read_transaction& txn, std::string_view node);
// Nodes by the worst state of their own checks, checks by their names.
void read_health_counts(const read_transaction& txn, messages::CatalogOverview& out);

}  // namespace troupe::storage
