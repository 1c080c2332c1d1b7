// One proxied connection: a plaintext socket to the application and a TLS socket to the peer.
// A gateway's has no TLS session, and passes bytes on as they are.
// Subclasses set it up; this class relays and ends it.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/mesh/mesh_proxy/native_address.hpp"
#include "actors/mesh/mesh_proxy/proxy_state.hpp"
#include "actors/mesh/mesh_proxy/socket_stream.hpp"
#include "actors/runtime/isolation.hpp"

namespace troupe::actors::mesh_proxy {

using address_pair = std::pair<std::string, std::string>;  // from, to

// The sidecar's lists own it. A caller of a public member holds a reference for the call.
class proxy_connection : public std::enable_shared_from_this<proxy_connection> {
 public:
  virtual ~proxy_connection() = default;

  // Resets both sockets. `outcome` is a word for the access log.
  void abort(std::string_view outcome, std::string_view detail = {});
  // As abort(), and counted as a failure with that cause.
  void fail(std::string_view cause, std::string_view detail);
  // Runs a step of this connection, which an exception ends.
  template <class Step>
  void isolate(Step step) {
    const auto self = shared_from_this();
    if (!completes(fault_area::proxy, "a connection", step))
      on_exception();
  }
  // Decides by the present configuration. False: it is forbidden, and has ended.
  virtual bool authorize() { return true; }
  // While it is in proxy_state::handshaking. One that has sent nothing leaves no trace.
  virtual void give_up_handshake(std::string_view cause, const std::string& why) {
    fail(cause, why);
  }
  // Adds what is new since the last call to the next report. An empty outcome: it is still open.
  void count_traffic(std::string_view outcome);
  // Of an outbound connection's current attempt.
  address_pair dialed_pair() const {
    return {local_address_of(remote_.descriptor()), server_address_};
  }

 protected:
  proxy_connection(proxy_state& state, direction way, const native_address& client);

  // Until start_relay(), for events and for the timer.
  virtual void set_up() = 0;
  virtual void on_setup_timeout() = 0;
  // False: the access log leaves it out.
  virtual bool on_end(std::string_view outcome) = 0;
  // The service at the other end. Null: it is unknown, or outside the mesh.
  virtual const service_identity* other_service() const { return nullptr; }
  // Asked when the peer's retry hint arrives. True: the handshake fails without a response.
  virtual bool declines_hello() { return false; }
  // After begin_stream(). Unreachable: it relays no more, and is to be set up again.
  virtual void on_service_status(service_status /*status*/) {}

  void move_to(connection_list& list);
  // Feeds the handshake what has arrived. Done: what followed it is in `early_input`, and its last
  // flight is not sent yet. Failed: `error` says why.
  tls_status continue_handshake(std::string_view& early_input, std::string& error);
  // A client's, after each handshake: repeats what an unreachable service has not received.
  void begin_stream();
  void encrypt_status(service_status status);
  // Decrypts for the application, and sends the TLS output that is due.
  void receive(std::string_view ciphertext);
  // The other way; the TLS output is not sent yet.
  void send(std::string_view plaintext);
  void send_tls_output();
  void count_received(std::size_t bytes);
  void count_established(const peer_metrics& metrics);
  void start_relay(std::chrono::milliseconds idle_timeout);

  proxy_state& state_;
  socket_stream local_;
  socket_stream remote_;
  std::optional<mesh_tls_session> tls_;
  loop_timer timer_;
  std::string client_address_;
  std::string server_address_;
  std::string peer_;         // the source, the upstream or the route
  std::string server_name_;  // that a gateway's client asked for
  std::uint64_t received_bytes_ = 0;
  bool has_tls_input_ = false;
  bool owes_status_ = false;
  bool has_failed_ = false;

 private:
  enum class flow : std::uint8_t { open, ended, truncated, refused };

  void on_exception();
  void on_change();
  void on_timer();
  void check_delivery();
  void take_status(service_status status);
  void confirm_service();
  void relay();
  void relay_to_local();
  void relay_to_remote();
  void finish_if_over();
  void wind_down();
  // Updates what all connections share, so it must not stop halfway.
  void end(std::string_view outcome, std::string_view detail) noexcept;
  void write_access_log(std::string_view outcome, std::string_view detail);

  loop_timer delivery_timer_;
  std::string unconfirmed_;  // sent, while the service's status is not known
  direction way_;
  connection_list* list_ = nullptr;  // null once it has ended
  connection_list::iterator place_;
  std::optional<peer_metrics> metrics_;
  std::uint64_t sent_bytes_ = 0;
  std::optional<std::uint64_t> counted_bytes_;  // unset: no report has had this connection
  event_loop::time_point started_;
  event_loop::time_point last_progress_;
  std::chrono::milliseconds idle_timeout_{0};
  std::uint64_t delivered_ = 0;  // only compared with itself, while winding down
  flow from_local_ = flow::open;
  flow from_remote_ = flow::open;
  bool awaits_status_ = false;
  bool is_relaying_ = false;
  bool is_winding_down_ = false;
};

}  // namespace troupe::actors::mesh_proxy
