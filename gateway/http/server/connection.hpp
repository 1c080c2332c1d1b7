// An HTTP/1.1 connection: reads requests, one at a time, and writes their answers in order. What
// is sent ahead waits, bounded, in its buffer. All of it happens on its lane's io_thread.
//
//   header -> body -> answering -> writing -> header ...
//                                          -> draining -> closed
//                               -> streaming -> closed
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/beast/core/flat_buffer.hpp>

#include "actors/net/async_stream.hpp"
#include "actors/rpc/interface.hpp"
#include "actors/runtime/isolation.hpp"
#include "gateway/http/gateway_options.hpp"
#include "gateway/http/server/request_parser.hpp"
#include "gateway/http/server/server_exchange.hpp"

namespace troupe::gateway {

class connection final : public server_exchange {
 public:
  connection(lane& home, std::unique_ptr<actors::net::byte_stream> client);
  ~connection();
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  void start();
  // Ends what has taken too long. Once a second.
  void sweep();
  void close();
  // At once, or after the answer that is owed.
  void close_when_answered();

  void respond(api_response response) override;
  void respond_with(api_response head, std::unique_ptr<body_stream> body) override;

  std::size_t place = 0;  // in the lane's list

  bool is_over() const { return phase_ == phase::closed && !reading_ && !writing_ && !storing_; }

 private:
  template <class Step>
  void isolate(Step step) {
    if (!actors::completes(actors::fault_area::http, "a connection", step))
      close();
  }

  void begin_request();
  void read_more();
  bool read_some();
  void on_readable(const boost::system::error_code& failed);
  void on_peer_gone(bool half);
  void parse();
  bool parse_some();
  void on_header();
  void refuse_malformed(const boost::system::error_code& why);
  void on_request();
  void on_body_stored();
  void on_answered();
  void drain(std::size_t bytes);
  void release_if_over();
  void send_close_notify();

  // -- connection_write.cpp --------------------------------------------------
  void put_head(const api_response& response);
  void write_response(api_response& response);
  void begin_stream(api_response& head, std::unique_ptr<body_stream> body);
  void stream_more();
  void begin_chunk(std::size_t bytes);
  void make_chunk(std::string& piece, bool is_last);
  void write_more();
  void write_segments(const boost::system::error_code& failed);
  void on_written(const boost::system::error_code& failed, std::size_t bytes);

  actors::net::async_stream client_;
  boost::beast::flat_buffer buffer_;
  std::optional<request_parser> parser_;
  std::string_view owed_;  // to go next: of a "100 Continue", or a chunk's end
  std::string out_;        // head, and body if it is small
  std::size_t drained_ = 0;
  bool reading_ = false;
  bool writing_ = false;
  bool has_all_ = false;  // that the client will send
};

}  // namespace troupe::gateway
