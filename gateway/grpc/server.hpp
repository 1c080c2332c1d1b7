// A gRPC server: listeners, and all their connections, on one I/O thread. Its functions are called
// from another thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/net/byte_stream.hpp"
#include "actors/net/client_hello.hpp"
#include "actors/runtime/io_thread.hpp"
#include "gateway/grpc/call.hpp"
#include "gateway/http/server/socket_file.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::grpc {

struct keepalive_settings {
  std::chrono::nanoseconds interval;  // of silence, before a PING
  std::chrono::nanoseconds timeout;   // of further silence, before the connection is closed
};

class server {
 public:
  // `home` is running, and outlives the server.
  server(actors::io_thread& home, keepalive_settings keepalive, socket_file_rights rights);
  ~server();  // ends every call as UNAVAILABLE, and waits for that
  server(const server&) = delete;
  server& operator=(const server&) = delete;

  // Binds all of the IP addresses and unix:///paths, or none. Only before start(). `claim`, if
  // given, may take each connection for another protocol; `make_stream` may then return null to
  // close one.
  messages::result<void> listen(const std::vector<std::string>& addresses, std::uint16_t port,
                                const actors::net::stream_maker& make_stream,
                                const actors::net::socket_claim& claim = nullptr);
  // Accepts connections, also those that have waited since listen().
  void start(method_table methods);
  // Open connections go on.
  void stop_listening();

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::gateway::grpc
