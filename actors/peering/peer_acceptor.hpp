// The leader's side of a new connection: the TLS handshake, the hello, and what it asks for.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "actors/net/tls_stream.hpp"
#include "actors/peering/context.hpp"
#include "actors/peering/frame_connection.hpp"
#include "actors/peering/link_core.hpp"

namespace troupe::actors::peering {

class peer_acceptor {
 public:
  using connection = std::shared_ptr<frame_connection>;
  // Gets each authenticated connection, and must welcome or refuse it.
  using admit_handler = std::function<void(const std::string& peering_id, connection)>;
  // Fails if an authenticated hello comes from a copy of the peer.
  using history_check = std::function<m::result<void>(const m::PeerHello&)>;

  peer_acceptor(peering_context& context, history_check check_history, admit_handler on_admitted);
  ~peer_acceptor();
  peer_acceptor(const peer_acceptor&) = delete;
  peer_acceptor& operator=(const peer_acceptor&) = delete;

  void accept(net::connected_socket socket);
  // Closes the connections that have not authenticated in time.
  void advance();
  bool is_idle() const { return pending_.empty(); }

 private:
  struct pending_connection {
    connection open;
    link_time deadline;
  };

  m::result<void> renew_certificate();
  void on_hello(const connection& from, const m::PeerFrame& frame);
  void authenticate(const connection& from, const m::PeerHello& hello);
  void redeem(const connection& from, const m::PeerHello& hello, m::PeerIdentity own);
  void commit(const connection& from, m::PeeringWrite write, m::PeerFrame welcome);

  peering_context& context_;
  history_check check_history_;
  admit_handler on_admitted_;
  std::deque<pending_connection> pending_;  // oldest first
  std::shared_ptr<latest<net::tls_context>> tls_ = std::make_shared<latest<net::tls_context>>();
  std::string signer_;  // the public part of the CA that signed the certificate
  std::int64_t signed_at_s_ = 0;
};

}  // namespace troupe::actors::peering
