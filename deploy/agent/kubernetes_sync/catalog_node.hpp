// The node that holds the synced instances, and the lock on it. Each call blocks for a few
// requests.
#pragma once

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "deploy/agent/kubernetes_sync/sync_core.hpp"
#include "gateway/cli/api_client.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/txn/txn.pb.h"

namespace troupe::agent::kubernetes_sync {

inline constexpr const char* unreadable_instances =
    "the token may not read some instances of the node: grant it their services, or deregister "
    "them";

struct stored_instances {
  std::vector<synced_instance> readable;  // only those with an ID of the sync
  bool is_filtered = false;               // the token may not read some others
};

class catalog_node {
 public:
  // A readable `stop_descriptor` cancels every call but unlock().
  catalog_node(gateway::cli::api_client client, std::string name, int stop_descriptor);
  catalog_node(const catalog_node&) = delete;
  catalog_node& operator=(const catalog_node&) = delete;

  // Creates the node and a session if needed. False: another replica has held it for a few seconds.
  messages::result<bool> try_lock();
  // This, heartbeat() and write() fail with errc::conflict if the lock is lost.
  messages::result<void> renew_lock();
  // Records a successful sync in the lock's value.
  messages::result<void> heartbeat(std::chrono::nanoseconds unix_time, bool is_complete);
  void unlock();

  messages::result<stored_instances> read();
  // Fails with errc::forbidden unless the token may write the lock and every synced instance.
  messages::result<void> check_permissions();
  // Fails with errc::bad_request if this batch is refused.
  messages::result<void> write(const write_batch& batch);

 private:
  void start_timeout();
  messages::result<void> ensure_node();
  messages::result<void> create_session();
  messages::result<void> renew_session();
  messages::result<messages::KvEntry> read_lock(gateway::cli::api_client::parameters query);
  messages::result<void> authorize_writes(const char* resource, const std::set<std::string>& names);
  messages::TxnOps fenced_transaction() const;
  messages::result<void> commit(const messages::TxnOps& transaction);

  gateway::cli::api_client client_;
  gateway::cli::attention context_;
  std::string name_;
  std::string lock_key_;
  std::string session_;           // empty: none
  std::uint64_t lock_index_ = 0;  // of the last read
};

}  // namespace troupe::agent::kubernetes_sync
