// An acceptor cannot dial, so a dialer that deletes a peering must bring it the news. Every server
// notes the deletion, and whichever leads dials until the peer has responded.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "actors/peering/link_core.hpp"
#include "actors/peering/peer_dial.hpp"

namespace troupe::actors::peering {

class deletion_notices {
 public:
  explicit deletion_notices(peering_context& context) : context_(context) {}

  void add(m::Peering deleted, std::string stream_secret);
  // A restored snapshot has brought the peering back.
  void cancel(const std::string& peering_id) { notices_.erase(peering_id); }
  // At the leader.
  void advance();
  bool is_idle() const { return notices_.empty(); }

 private:
  struct notice {
    m::Peering peering;
    std::string stream_secret;
    link_time expires_at;
    dial_schedule schedule;
    std::shared_ptr<peer_dial> dial = nullptr;
  };

  void send(notice& each, const std::string& address);

  peering_context& context_;
  std::map<std::string, notice> notices_;  // by peering ID
};

}  // namespace troupe::actors::peering
