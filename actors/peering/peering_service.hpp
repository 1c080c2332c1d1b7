// Keeps a server's peering connections in line with the replicated state and with its role.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "actors/peering/deletion_notices.hpp"
#include "actors/peering/leader_relay.hpp"
#include "actors/peering/peer_acceptor.hpp"
#include "actors/peering/peer_session.hpp"
#include "actors/peering/peering_operations.hpp"

namespace troupe::actors::peering {

class peering_service {
 public:
  explicit peering_service(peering_context& context);

  void on_leadership(bool leads, std::uint64_t term, const std::string& leader_id);
  // The peerings, the CA roots or the servers may have changed.
  void reload();
  void accept(net::connected_socket socket, bool is_relayed);
  // To be called several times a second, unless it is idle.
  void advance();
  bool is_idle() const;

  peering_operations& operations() { return operations_; }
  bool leads() const { return leads_ && is_current_; }
  // Adds what only the leader knows.
  void describe(m::PeeringList& list) const;

 private:
  struct stored_peering {
    m::Peering row;
    std::string secret;  // see peer_session
    bool needs_purge = false;
  };
  using stored_peerings = std::map<std::string, stored_peering>;  // by ID

  static stored_peerings read_stored(const storage::read_transaction& txn);
  void catch_up();
  void note_deletions(const stored_peerings& current);
  void update_sessions();
  m::result<void> check_history(const m::PeerHello& hello);
  void on_admitted(const std::string& peering_id, std::shared_ptr<frame_connection> connection);
  void purge(const std::string& peering_id);
  void suspend(const m::Peering& peering);
  void propose_once(m::PeeringWrite write);

  peering_context& context_;
  name_reporter names_;
  peering_operations operations_;
  peer_acceptor acceptor_;
  leader_relays relays_;
  deletion_notices notices_;
  stored_peerings stored_;
  m::PeerIdentity own_;
  std::map<std::string, std::shared_ptr<peer_session>> sessions_;  // by peering ID
  std::set<std::string> proposing_;                                // peering IDs
  std::uint64_t reported_index_ = 1;  // of the peerings; 1: there never was one
  bool needs_reload_ = true;
  bool leads_ = false;
  bool is_current_ = false;  // the state has all writes of earlier leaders
  bool is_catching_up_ = false;
  std::uint64_t term_ = 0;
  std::string leader_id_;
  link_time leader_lost_at_;
};

}  // namespace troupe::actors::peering
