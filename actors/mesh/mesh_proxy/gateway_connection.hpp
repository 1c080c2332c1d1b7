// From a mesh gateway's listener: reads the ClientHello, and sends it to the endpoints of its route
// until one responds. Nothing else is passed on before that, so a retry repeats no data.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "actors/mesh/mesh_proxy/proxy_connection.hpp"
#include "actors/net/client_hello_core.hpp"

namespace troupe::actors::mesh_proxy {

// `remote_` is the client, and `local_` the next hop.
class gateway_connection final : public proxy_connection {
 public:
  gateway_connection(proxy_state& state, const native_address& client)
      : proxy_connection(state, direction::gateway, client) {}

  void start(int descriptor);
  bool authorize() override;
  void give_up_handshake(std::string_view cause, const std::string& why) override;

 private:
  void set_up() override;
  void on_setup_timeout() override;
  bool on_end(std::string_view outcome) override;

  void read_hello();
  void route();
  void dial_next();
  std::chrono::nanoseconds attempt_timeout();
  void await_response();
  void retry(const std::string& why, bool has_timed_out = false);
  void note_failed_attempt(const std::string& why, bool has_timed_out = false);
  void give_up(std::string_view cause, const std::string& why);
  void stop_dialing();
  void leave_target();

  std::optional<net::client_hello_reader> hello_{std::in_place};  // until it relays
  std::optional<std::size_t> hello_hash_;                         // while it dials
  dial_plan plan_;
  event_loop::time_point routed_at_;
  std::optional<endpoint_choice> endpoint_;
  std::optional<std::string> target_;  // whose limit it counts against
  std::string last_error_;
  bool is_hurried_ = false;  // the client's hint has shortened this attempt
};

}  // namespace troupe::actors::mesh_proxy
