// Authorizes catalog writes by what they touch: the new row, and the stored row that it replaces.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "actors/authorization/authorize.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/txn/txn.pb.h"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::router {

// One object for each command, given its validated parts in order. Earlier parts may fail when they
// are applied, so a part must be permitted both with and without their effects.
class catalog_permissions {
 public:
  // Both outlive it.
  catalog_permissions(const caller& who, const storage::transaction& state)
      : who_(who), state_(state) {}

  messages::result<void> permit(const messages::RegisterRequest& request);
  messages::result<void> permit(const messages::DeregisterRequest& request);
  // An operation that writes a node, service or check.
  messages::result<void> permit(const messages::TxnOp& op);

  // Whether the caller has node:write, and it does nothing but make instances of that node
  // critical.
  bool only_fails_instances(const messages::RegisterRequest& request);
  // Whether it names a service or check that the catalog does not have.
  bool removes_nothing(const messages::DeregisterRequest& request) const;

 private:
  using names = std::set<std::string>;

  messages::result<void> write_node(const std::string& node);
  messages::result<void> claim_node_id(const std::string& node, const std::string& id);
  messages::result<void> write_service(const std::string& node,
                                       const messages::NodeService& service);
  messages::result<void> write_check(const std::string& node, const messages::HealthCheck& check);
  messages::result<void> delete_service(const std::string& node,
                                        const messages::NodeService& service);
  messages::result<void> delete_check(const messages::HealthCheck& check);
  // Each authorizes the stored rows with that ID, and returns whether there are any.
  messages::result<bool> stored_service(const std::string& node, const std::string& id);
  messages::result<bool> stored_check(const std::string& node, const std::string& id);
  std::string service_of(const messages::HealthCheck& stored) const;
  const std::optional<messages::Node>& stored_node(const std::string& node);
  // The node, and those whose rows a rename in this command may have moved to it.
  names& row_sources(const std::string& node);

  const caller& who_;
  const storage::transaction& state_;
  // All by the keys of their tables.
  std::map<std::string, std::optional<messages::Node>> nodes_;
  std::map<std::string, names> row_sources_;
  std::map<std::string, names> id_holders_;
  names written_services_;
};

}  // namespace troupe::actors::router
