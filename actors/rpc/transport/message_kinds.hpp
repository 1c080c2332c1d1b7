// Which messages may travel to another node: every request of a router, and the interface of a
// distant raft_peer. Also what the link must know of one without knowing its type.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <typeinfo>
#include <vector>

#include <caf/message.hpp>
#include <google/protobuf/message_lite.h>

#include "actors/authorization/node_certificate.hpp"
#include "actors/rpc/transport/link_core.hpp"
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
  std::function<const google::protobuf::MessageLite&(const void* message)> as_message;
  // How long an answer is waited for; max(): it does not say.
  std::function<nanoseconds(const void* message, nanoseconds hold_timeout)> patience;
  // Whether it waits for a change at the other side.
  std::function<bool(const void* message)> blocks;
  // Names it for CancelQuery, and is what a CancelQuery names; 0: none.
  std::function<std::uint64_t(const void* message)> query_ticket;
  // As the other node asks it. Empty: the bytes are no such message.
  std::function<caf::message(const std::string& bytes, const link_peer& peer)> from_bytes;
  // Of its answer. Nothing: it is not what answers such a message.
  std::function<std::optional<std::string>(const caf::message& answer)> answer_to_bytes;
  std::function<caf::message(const std::string& bytes)> answer_from_bytes;
};

// Null: a message of that type does not travel.
const message_kind* find_kind(const std::type_info& type);
const message_kind* find_kind(const std::string& name);

// A write from feature level 10 on is sent under a name of its level. An older server refuses that,
// whereas it would log new fields of a command that it knows. Empty: the kind's name applies.
std::string feature_level_name(const message_kind& kind, const void* message);

}  // namespace troupe::actors::link
