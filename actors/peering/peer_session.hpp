// One established peering at the leader: its connection, and the catalog replication over it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/peering/link_core.hpp"
#include "actors/peering/peer_dial.hpp"
#include "messages/peering/peering_api.pb.h"

namespace troupe::actors::peering {

class peer_session final : public sync_channel, public std::enable_shared_from_this<peer_session> {
 public:
  // `secret`: the dialer's stream secret, or the acceptor's hash of it.
  peer_session(peering_context& context, m::Peering stored, std::string secret,
               link_time current_until);
  ~peer_session() override;
  peer_session(const peer_session&) = delete;
  peer_session& operator=(const peer_session&) = delete;

  void update(m::Peering stored, std::string secret, m::PeerIdentity own);
  // Fails for a copy or an old disk of the peer.
  m::result<void> admit(const m::PeerPosition& from);
  // An authenticated connection replaces the present one, whose dialer may no longer lead.
  void adopt(std::shared_ptr<frame_connection> connection);
  // Does what is due.
  void advance();
  // The last call.
  void end(const m::PeerGoodbye& why);

  void describe(m::PeeringStreamStatus& out) const;

  void send(std::string message) override;
  void synced() override;
  void fail(std::string reason) override;

 private:
  void dial(const std::string& address);
  void on_dialed(const std::string& address, dial_outcome outcome);
  void on_frame(m::PeerFrame& frame);
  void on_goodbye(const m::PeerGoodbye& last);
  void send_frame(const m::PeerFrame& frame);
  void send_identity();
  void store_identity();
  void store_state();
  void terminate();
  void disconnect(const std::string& why);

  peering_context& context_;
  link_core core_;
  history::peer_history history_;
  std::string secret_;
  m::PeerIdentity own_;
  std::shared_ptr<peer_dial> dial_;
  std::shared_ptr<frame_connection> connection_;
  std::unique_ptr<sync_session> sync_;
  std::optional<m::PeerIdentity> claimed_;  // the peer's newest, until it is stored
  link_time store_identity_at_ = {};
  std::uint64_t ping_ = 0;
  std::optional<link_time> pinged_at_;
  std::chrono::nanoseconds round_trip_{0};
  std::int64_t last_heartbeat_ = 0;  // these three since 1970
  std::int64_t last_receive_ = 0;
  std::int64_t last_send_ = 0;
};

}  // namespace troupe::actors::peering
