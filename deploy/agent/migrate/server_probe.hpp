// Synchronous reads at a Consul server's RPC port, as a client agent's link makes them.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "actors/rpc/consul/connection.hpp"
#include "deploy/agent/config/agent_config.hpp"

namespace troupe::agent::migrate {

class server_probe {
 public:
  explicit server_probe(const agent_config& config) : config_(config) {}

  // Keeps the last connection that succeeds. With auto_encrypt there is no client certificate yet,
  // so it only verifies the server's.
  messages::result<void> connect(const std::string& address);
  bool is_connected() const { return connection_ != nullptr; }

  messages::result<actors::consul::value> call(std::string method, actors::consul::value arguments);

  template <class Response, class Request>
  messages::result<Response> read(Request request, const std::string& token) {
    request.mutable_context()->set_token(token);
    Response response;
    if (const auto done = translate(std::make_unique<Request>(std::move(request)), response); !done)
      return done.error();
    return response;
  }

  actors::consul::versions::release version =
      actors::consul::versions::tested;  // the oldest server's

 private:
  actors::consul::call_result send(actors::consul::exchange::call request);
  messages::result<void> translate(std::unique_ptr<google::protobuf::Message> request,
                                   google::protobuf::Message& response);

  const agent_config& config_;
  boost::asio::io_context io_;
  std::shared_ptr<actors::consul::connection> connection_;
};

}  // namespace troupe::agent::migrate
