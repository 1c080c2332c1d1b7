// The listeners of one sidecar: which are open, and whether there is room for a connection.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/mesh/mesh_proxy/sidecar.hpp"
#include "actors/mesh/mesh_proxy/socket_listener.hpp"
#include "actors/mesh/mesh_proxy/transparent_router.hpp"

namespace troupe::actors::mesh_proxy {

class proxy_listeners {
 public:
  proxy_listeners(proxy_state& state, transparent_router& router, const sidecar_options& options);

  // Follows the state's settings. A refusal says why TLS is unusable in that role.
  void apply(const messages::ProxyConfig& config, const std::string& server_refusal,
             const std::string& client_refusal);
  void accept_backlog();
  void close();
  // Closes all but those for the application's own calls, for good. False: none is left.
  bool keep_only_outbound();

  std::map<std::string, int> descriptors() const;
  // Why listeners stay closed.
  const std::vector<std::string>& refusals() const { return refusals_; }
  std::string problem() const;

 private:
  struct entry {
    std::string label;
    socket_address bind;
    direction way;
    socket_listener::accepted start;
    std::string peer = {};  // for metrics
    std::unique_ptr<socket_listener> socket = {};
  };
  using entry_list = std::list<entry>;  // a socket refers to its entry

  void add_public(const std::string& tls_refusal, entry_list& wanted);
  void add_upstreams(const messages::ProxyConfig& config, const std::string& tls_refusal,
                     entry_list& wanted);
  void add_transparent(const messages::ProxyConfig& config, entry_list& wanted);
  void open_only(entry_list wanted);
  void accept(const entry& on, int descriptor, const native_address& client);
  bool has_room(direction way);

  proxy_state& state_;
  transparent_router& router_;
  const sidecar_options& options_;
  std::size_t connections_max_;
  entry_list open_;
  std::vector<std::string> refusals_;
  bool is_outbound_only_ = false;
};

}  // namespace troupe::actors::mesh_proxy
