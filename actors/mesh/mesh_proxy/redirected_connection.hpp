// From a transparent proxy's outbound listener. It waits until its route is known, and then leaves
// its socket, unread, to an upstream_connection, or passes it through to an address outside the
// mesh.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "actors/mesh/mesh_proxy/transparent_router.hpp"
#include "actors/net/client_hello_core.hpp"

namespace troupe::actors::mesh_proxy {

class redirected_connection final : public proxy_connection {
 public:
  redirected_connection(proxy_state& state, transparent_router& router,
                        const native_address& client)
      : proxy_connection(state, direction::upstream, client), router_(router), client_(client) {}

  void start(int descriptor);
  void on_new_routes();

 private:
  void set_up() override;
  void on_setup_timeout() override;
  bool on_end(std::string_view /*outcome*/) override { return !is_handed_over_; }

  void route();
  void hand_over(const transparent_route& found);
  void give_up(std::string_view cause, const std::string& why);

  transparent_router& router_;
  native_address client_;
  socket_address original_;
  std::optional<route_kind> kind_;
  net::client_hello_reader hello_;
  std::optional<std::string> inspected_name_;
  bool is_handed_over_ = false;
};

}  // namespace troupe::actors::mesh_proxy
