// Which messages may travel to another node, read off the interfaces of the actors they are for:
// a message added to `router_actor` travels without a line here. Also what the link must know of
// one without knowing its type.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <typeinfo>
#include <vector>

#include <caf/message.hpp>
#include <google/protobuf/message_lite.h>

#include "actors/rpc/transport/link_core.hpp"
#include "actors/runtime/node_certificate.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/common.pb.h"

namespace troupe::actors::link {

// The actors of another node that can be sent to.
enum class role : std::uint8_t { router, raft_peer };

// Who is at the other end of a connection.
struct link_peer {
  messages::OtherNode node = {};
  std::vector<std::string> proven_names = {};  // of its certificate
  bool only_enrolls = false;                   // it has none
  bool is_remote = false;                      // of another datacenter
};

// What a peer claims in its handshake, and what the names in its certificate prove.
messages::OtherNode identity_of(const messages::LinkGreeting& greeting,
                                const std::vector<std::string>& names,
                                const certificate_scope& scope);

struct message_kind {
  std::string name;
  bool for_router = false;
  bool for_raft_peer = false;
  bool one_way = false;  // never answered
  // These take the message itself, wherever it is kept.
  const google::protobuf::MessageLite& (*as_message)(const void* message) = nullptr;
  // How long an answer is waited for; max(): it does not say.
  nanoseconds (*patience)(const void* message) = nullptr;
  // Whether it waits for a change at the other side.
  bool (*blocks)(const void* message) = nullptr;
  // Names it for CancelQuery, and is what a CancelQuery names; 0: none.
  std::uint64_t (*query_ticket)(const void* message) = nullptr;
  // As the other node asks it. Empty: the bytes are no such message.
  caf::message (*from_bytes)(const std::string& bytes, const link_peer& peer) = nullptr;
  // Of its answer. Nothing: it is not what answers such a message.
  std::optional<std::string> (*answer_to_bytes)(const caf::message& answer) = nullptr;
  caf::message (*answer_from_bytes)(const std::string& bytes) = nullptr;
};

// Null: a message of that type does not travel.
const message_kind* find_kind(const std::type_info& type);
const message_kind* find_kind(const std::string& name);

}  // namespace troupe::actors::link
