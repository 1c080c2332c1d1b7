// An acceptor cannot dial, so a dialer that deletes a peering must bring it the news. The leader
// dials until the peer has responded. A deletion leaves a stored notice; a peering that a restored
// snapshot lacks leaves one only in each server's memory.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/peering/link_core.hpp"
#include "actors/peering/peer_dial.hpp"

namespace troupe::actors::peering {

using stored_notices = std::vector<std::pair<m::Peering, std::string>>;

class deletion_notices {
 public:
  explicit deletion_notices(peering_context& context) : context_(context) {}

  void add(m::Peering deleted, std::string stream_secret);
  // All that are stored, each with its stream secret.
  void set_stored(stored_notices stored);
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
    bool is_stored = false;
  };

  void erase_stored(const std::string& peering_id);
  void send(notice& each, const std::string& address);

  peering_context& context_;
  std::map<std::string, notice> notices_;  // by peering ID
};

}  // namespace troupe::actors::peering
