// This agent's members of gossip pools: the one of its datacenter and, on servers, the one of all
// datacenters. Here the configuration becomes their settings, and the keys are found.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/cluster_view/pool_identity.hpp"
#include "actors/gossip_member/interface.hpp"
#include "actors/runtime/latest.hpp"
#include "actors/runtime/node_context.hpp"
#include "deploy/agent/config/agent_config.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

class gossip_pools {
 public:
  // The faults in the settings that start() would fail with. Touches no file.
  static messages::result<void> check(const agent_config& config);

  // The same for the files in the data directory. Changes none.
  static messages::result<void> check_files(const agent_config& config);

  // Listens. Fails with a line for the operator.
  static messages::result<std::unique_ptr<gossip_pools>> start(
      const actors::node_context& node, const agent_config& config,
      const std::filesystem::path& data_dir, const messages::exclusion_options& exclusion);
  // By which it speaks now, base64; empty: packets are not encrypted.
  static std::string present_key(const agent_config& config, const std::filesystem::path& data_dir);
  ~gossip_pools();  // ends both
  gossip_pools(const gossip_pools&) = delete;
  gossip_pools& operator=(const gossip_pools&) = delete;

  actors::gossip_member_actor lan() const { return lan_; }
  actors::gossip_member_actor wan() const { return wan_; }  // none: no server, or switched off

  // Whether packets travel encrypted: by the key of the configuration, or by a keyring that was
  // kept.
  bool are_encrypted() const { return are_encrypted_; }

  // Of the LAN pool, those that have left apart; may be asked on any thread.
  std::size_t lan_members() const { return *lan_members_; }
  // With the LAN pool's alias. The function may outlive this object, on any thread.
  std::function<actors::gossip::pool_identity()> identity() const;

  // Tries what the configuration says to join, until it works. Calls `joined` once this node is in
  // its datacenter's pool, at once if there is nobody to join; `gave_up` takes a line for the log.
  // Both on any thread.
  void join(const agent_config& config, const std::function<void()>& joined,
            const std::function<void(std::string)>& gave_up);
  void stop_joining();
  void end();

 private:
  explicit gossip_pools(actors::node_context node) : node_(std::move(node)) {}

  actors::node_context node_;
  actors::gossip_member_actor lan_;
  actors::gossip_member_actor wan_;
  std::shared_ptr<std::atomic<std::size_t>> lan_members_ =
      std::make_shared<std::atomic<std::size_t>>(1);
  std::vector<std::shared_ptr<actors::latest<actors::gossip::pool_identity>>> identities_;
  caf::actor lan_join_;
  caf::actor wan_join_;
  bool are_encrypted_ = false;
};

}  // namespace troupe::agent
