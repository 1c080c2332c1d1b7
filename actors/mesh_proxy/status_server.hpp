// The HTTP listener of a standalone proxy: /metrics for Prometheus, and /ready.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "actors/mesh_proxy/socket_listener.hpp"

namespace troupe::actors::mesh_proxy {

class status_server {
 public:
  // `problem` says why the proxy is not ready; empty: it is.
  status_server(boost::asio::io_context& context, const socket_address& address,
                std::function<std::string()> problem);
  ~status_server();
  status_server(const status_server&) = delete;
  status_server& operator=(const status_server&) = delete;

  const socket_address& address() const { return listener_.address(); }

 private:
  struct client;

  void accept(int descriptor);
  void serve(client& asking);
  void drop(const client& done);
  std::string respond(std::string_view request) const;

  std::shared_ptr<event_loop> loop_;
  std::function<std::string()> problem_;
  std::list<client> clients_;
  socket_listener listener_;
};

}  // namespace troupe::actors::mesh_proxy
