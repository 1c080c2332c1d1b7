// From the public listener: handshake, intentions, limit, and only then the local service.
#pragma once

#include <optional>
#include <string_view>

#include "actors/mesh/mesh_proxy/proxy_connection.hpp"

namespace troupe::actors::mesh_proxy {

class inbound_connection final : public proxy_connection {
 public:
  inbound_connection(proxy_state& state, const native_address& client)
      : proxy_connection(state, direction::inbound, client) {}

  void start(int descriptor);
  // Once it is in proxy_state::inbound.
  const service_identity& source() const { return *source_; }
  bool authorize() override;  // by intentions and exports
  void give_up_handshake(std::string_view cause, const std::string& why) override;

 private:
  void set_up() override;
  void on_setup_timeout() override;
  bool on_end(std::string_view outcome) override;
  bool declines_hello() override;
  const service_identity* other_service() const override { return source_ ? &*source_ : nullptr; }

  void shake_hands();
  bool is_at_limit() const;
  void refuse_at_limit();
  void dial_service(std::string_view early_input);
  void await_service();
  void fail_to_connect(const std::string& why);
  void turn_away(std::string_view cause, const std::string& why);
  void await_close();

  std::optional<service_identity> source_;
  std::string_view refusal_cause_;  // set once the caller is told to retry elsewhere
  std::string refusal_;
  bool has_declined_ = false;
};

}  // namespace troupe::actors::mesh_proxy
