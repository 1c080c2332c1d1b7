// The HTTP listener of a process without an agent: /metrics for Prometheus, /live and /ready.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "actors/mesh/mesh_proxy/socket_listener.hpp"

namespace troupe::actors::mesh_proxy {

class status_server {
 public:
  // Why the probe fails; empty: it passes.
  using probe = std::function<std::string()>;

  // `owner` begins its log lines. Without `liveness`, a response is the sign of life.
  status_server(boost::asio::io_context& context, const socket_address& address,
                const std::string& owner, probe readiness, probe liveness = nullptr);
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
  probe readiness_;
  probe liveness_;
  std::list<client> clients_;
  socket_listener listener_;
};

}  // namespace troupe::actors::mesh_proxy
