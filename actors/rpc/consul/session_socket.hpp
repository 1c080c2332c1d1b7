// Runs an rpc_session on a socket.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "actors/net/async_stream.hpp"
#include "actors/rpc/consul/wire/rpc_session.hpp"

namespace troupe::actors::consul {

class session_socket : public std::enable_shared_from_this<session_socket> {
 public:
  session_socket(boost::asio::io_context& io, std::unique_ptr<net::byte_stream> stream,
                 rpc_session session)
      : stream_(io, std::move(stream)), session_(std::move(session)) {}
  virtual ~session_socket() = default;
  session_socket(const session_socket&) = delete;
  session_socket& operator=(const session_socket&) = delete;

  // Calls no handler from now on.
  void close() { stream_.close(); }
  void ping();

 protected:
  virtual void on_events(rpc_session::events& events) = 0;
  virtual void on_end(const messages::failure& why) = 0;
  // The socket has taken all of the session's output.
  virtual void on_written() {}

  bool is_open() const { return stream_.is_open(); }
  rpc_session& session() { return session_; }
  void read();
  void flush();
  void end(const messages::failure& why);

 private:
  net::async_stream stream_;
  rpc_session session_;
  std::string writing_;
  bool is_writing_ = false;
};

}  // namespace troupe::actors::consul
