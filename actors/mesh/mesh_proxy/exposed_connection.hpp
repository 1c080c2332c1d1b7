// From the listener of an exposed path: passes on one request, and then only the response.
#pragma once

#include <string>
#include <string_view>

#include "actors/mesh/mesh_proxy/exposed_path_core.hpp"
#include "actors/mesh/mesh_proxy/proxy_connection.hpp"

namespace troupe::actors::mesh_proxy {

// It is never authenticated, so it stays in proxy_state::handshaking and gives way to others.
class exposed_connection final : public proxy_connection {
 public:
  exposed_connection(proxy_state& state, exposed_path path, const native_address& client)
      : proxy_connection(state, direction::inbound, client), path_(std::move(path)) {}

  void start(int descriptor);

 private:
  void set_up() override;
  void on_setup_timeout() override { abort("idle_timeout"); }
  bool on_end(std::string_view /*outcome*/) override { return !input_.empty(); }

  void read_request();
  void relay_response();
  void refuse(std::string_view cause, std::string_view status);

  exposed_path path_;
  std::string input_;
};

}  // namespace troupe::actors::mesh_proxy
