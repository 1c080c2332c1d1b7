// What the parts of the peering actor share. All of them live on its I/O thread, and none uses CAF.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "actors/peering/identity.hpp"
#include "actors/peering/sync_session.hpp"
#include "actors/system/name_lookup.hpp"
#include "messages/peering/peering_api.pb.h"
#include "storage/lmdb/checked_read.hpp"
#include "storage/lmdb/transaction.hpp"

namespace troupe::actors::peering {

using done_handler = std::function<void(const m::result<void>&)>;
using namesakes_handler = std::function<void(const m::result<m::PeerNamesakes>&)>;

struct local_server {
  std::string id;
  std::string datacenter;
  std::string wan_address;  // "host:port" of its peering listener; empty: it has none
  bool connect_enabled = true;
  bool is_secondary = false;
  bool peering_enabled = true;
};

struct peering_context {
  boost::asio::io_context& io;
  name_lookup& names;
  const storage::environment& state;
  local_server self;
  sync_factory make_session;
  std::function<std::string()> new_uuid;
  std::function<m::PeerPosition()> position;  // of this server
  // These four never call back after the actor has exited.
  std::function<void(m::PeeringWrite, done_handler)> propose;
  // Waits until the local state has every committed write.
  std::function<void(done_handler)> catch_up;
  // In the primary datacenter.
  std::function<void(const m::PeerNameReport&, namesakes_handler)> find_namesakes;
  std::function<void(const m::PeerNameReport&, done_handler)> claim_names;
  // Names with an ESTABLISH in flight. News from their former connection must not overtake it.
  std::set<std::string> establishing = {};

  // What `reader` returns for the current state.
  template <class Reader>
  auto read(Reader reader) const {
    return storage::checked_read(state, reader);
  }
};

// Without a peering ID, and with the active root first. It has no roots until there is a CA.
m::PeerIdentity own_identity(const storage::read_transaction& txn, const local_server& self);

// The LAN address of a server's peering listener; empty: unknown.
std::string listener_of(const storage::read_transaction& txn, const std::string& server_id);

// Whether another datacenter of its federation is peered already.
bool has_federated_peering(const peering_context& context, const m::PeerIdentity& peer);

}  // namespace troupe::actors::peering
