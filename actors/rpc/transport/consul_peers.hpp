// Consul's agents share the gossip pool and the RPC port's number, but not the RPC protocol.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <string>
#include <string_view>

#include "actors/runtime/elapsed_clock.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors::link {

inline constexpr std::string_view consul_is_incompatible =
    "a troupe server shares no Raft with Consul's servers, and serves Consul's agents only with "
    "-serve-consul; see \"Migrating from Consul\" in the manual";

// A connection's first byte. With TLS, another one follows inside, except for auto_encrypt.
enum class consul_connection_type : char {
  tls = 3,
  yamux = 4,
  snapshot = 5,
  auto_encrypt = 7,
  grpc = 8
};

struct consul_opening {
  consul_connection_type type = consul_connection_type::yamux;
  std::string received = {};  // of what follows the type
};

// Consul opens a connection with one byte for its type: Raft, TLS, multiplexed, snapshot, TLS for
// auto_encrypt, or gRPC.
inline bool is_consul_connection_type(char first) {
  return std::string_view("\x01\x03\x04\x05\x07\x08").find(first) != std::string_view::npos;
}

// Whether a dial that failed like this reached a peer that did not understand it.
inline bool is_handshake_rejection(const messages::failure& why) {
  using enum messages::error_reason;
  return why.reason == handshake_rejected || why.reason == handshake_failed ||
         why.reason == certificate_unverified;
}

// Both sides retry for as long as a migration takes, so this is logged once in 10 seconds.
inline bool may_log_consul_peer(bool inbound) {
  static std::array<std::atomic<elapsed_clock::time_point>, 2> quiet_until{};
  auto& until = quiet_until.at(inbound ? 1 : 0);
  const auto now = elapsed_clock::now();
  auto seen = until.load();
  return now >= seen && until.compare_exchange_strong(seen, now + std::chrono::seconds{10});
}

inline void log_rejected_consul_peer(std::string_view address, std::string_view why) {
  if (may_log_consul_peer(true))
    log::warn("rpc: rejected a connection from a Consul agent at {}: {}", address, why);
}

}  // namespace troupe::actors::link
