// Stops a server whose node ID belongs to another running one, and keeps it stopped. It would take
// that one's place at its next outage, and two logs under one ID can lose acknowledged writes.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "actors/cluster/monitor/copy_core.hpp"
#include "actors/rpc/transport/handshake.hpp"
#include "messages/result.hpp"
#include "storage/data_dir/checked_file.hpp"
#include "storage/data_dir/server_storage.hpp"

namespace troupe::agent {

class copy_check : public std::enable_shared_from_this<copy_check> {
 public:
  // `plan` has this node's greeting and TLS, and `address` is its RPC address.
  copy_check(const storage::data_directory& directory, std::string address,
             actors::link::dial_plan plan);

  // Before a recovery changes the Raft configuration. It blocks if the server has moved.
  messages::result<void> at_start(const storage::server_storage& server,
                                  const std::function<messages::result<void>()>& load_tls);
  // On the thread of `io`. It may end the process.
  void on_survey(boost::asio::io_context& io, const actors::cluster_monitor::server_survey& survey,
                 actors::gossip::id_status status);

 private:
  void probe(boost::asio::io_context& io, const std::string& address,
             std::function<void(actors::cluster_monitor::found)> done);
  void store_former();
  void store(storage::checked_fields fields);
  messages::failure refuse(const std::string& holder);

  std::filesystem::path file_;
  std::string address_;
  actors::link::dial_plan plan_;
  actors::cluster_monitor::copy_core core_;
  storage::checked_fields stored_;
  std::uint64_t moved_at_ms_ = 0;  // Unix time
  bool is_probing_ = false;
};

}  // namespace troupe::agent
