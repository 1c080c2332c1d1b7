// The node that holds the synced instances, and the lock on it. Each call blocks for a few
// requests.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "deploy/agent/kubernetes_sync/sync_core.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/commands/lock_claim.hpp"

namespace troupe::agent::kubernetes_sync {

class catalog_node {
 public:
  // A readable `stop_descriptor` cancels every call but unlock().
  catalog_node(gateway::cli::api_client client, std::string name, int stop_descriptor);
  catalog_node(const catalog_node&) = delete;
  catalog_node& operator=(const catalog_node&) = delete;

  // Creates the node and a session if needed. False: another replica has held it for a few seconds.
  messages::result<bool> try_lock();
  // This and write() fail with errc::conflict if the lock is lost.
  messages::result<void> renew_lock();
  void unlock();

  messages::result<std::vector<synced_instance>> read();
  // Fails with errc::bad_request if this batch is refused.
  messages::result<void> write(const write_batch& batch);

 private:
  void start_timeout();
  messages::result<void> ensure_node();
  messages::result<void> create_session();
  messages::result<void> renew_session();

  gateway::cli::api_client client_;
  gateway::cli::attention context_;
  std::string name_;
  std::unique_ptr<gateway::cli::lock_claim> claim_;
  std::string session_;  // empty: none
  std::uint64_t lock_index_ = 0;
};

}  // namespace troupe::agent::kubernetes_sync
