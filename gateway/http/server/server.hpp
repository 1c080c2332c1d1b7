// Listens, and deals connections out to the lanes in turn, so that each has its share; a listening
// socket a thread would leave that to the kernel's hash.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/net/byte_stream.hpp"
#include "actors/runtime/io_thread.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/gateway_options.hpp"
#include "gateway/http/server/socket_file.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

class auditor;

struct server_lane {
  actors::io_thread* thread = nullptr;
  std::shared_ptr<http_gateway> entry;  // the gateway of that thread
  std::shared_ptr<auditor> audit{};     // null: no audit log
};

class http_server {
 public:
  // At least one lane. The io_threads must outlive this and run until stop() has returned.
  http_server(const std::vector<server_lane>& lanes, connection_options options);
  ~http_server();  // stops
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;

  // The port listened on, which is another one for 0. Fails with errc::io.
  // `make_stream`: what its connections are made of; several addresses may differ in it.
  messages::result<std::uint16_t> listen_tcp(
      const std::string& address, std::uint16_t port,
      actors::net::stream_maker make_stream = actors::net::make_plain_stream);
  // "unix:///path" or a path; what is left of an earlier run there is removed.
  // Nobody connects before it has its rights.
  messages::result<void> listen_unix(const std::string& path,
                                     const socket_file_rights& rights = {});

  // No new connections; those that there are go on. Not to be called on an io_thread. Idempotent.
  void stop_listening();
  // Closes everything; waits until it is closed. Not to be called on an io_thread. Idempotent.
  void stop();

 private:
  struct parts;
  std::shared_ptr<parts> parts_;
};

}  // namespace troupe::gateway
