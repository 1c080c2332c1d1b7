// One request of an HTTP/2 connection, and its response. Frames only change its state: advance()
// acts on them afterwards, so a request that arrives together with its reset starts no work.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "actors/runtime/isolation.hpp"
#include "gateway/http/server/server_exchange.hpp"
#include "gateway/http2/server_session.hpp"

namespace troupe::gateway {

class http2_connection;

class http2_stream final : public server_exchange {
 public:
  http2_stream(lane& home, http2_connection& owner, http2::stream_id id);
  ~http2_stream() { end_exchange(); }
  http2_stream(const http2_stream&) = delete;
  http2_stream& operator=(const http2_stream&) = delete;

  // -- from the client
  void on_header(std::string_view name, std::string_view value);
  void on_headers_end();
  void on_data(std::string_view data);
  void on_half_close();

  // -- to the client
  void respond(api_response response) override;
  void respond_with(api_response head, std::unique_ptr<body_stream> body) override;
  std::size_t unsent_bytes() const { return body_size() - written_; }
  bool has_whole_response() const { return phase_ == phase::writing || phase_ == phase::draining; }
  void take_unsent(std::size_t bytes, std::string& to);
  // Discards the rest of a refused request for a while: curl drops a response that a reset follows.
  void drain();

  void advance();
  void on_body_stored();
  // Once a second. False: its headers are overdue, which blocks the whole connection.
  bool sweep();
  void cancel(http2::error_code why = http2::error_code::cancel);

 private:
  void wake();
  template <class Step>
  void isolate(Step step) {
    if (!actors::completes(actors::fault_area::http2, "a stream", step))
      cancel(http2::error_code::internal);
  }

  void begin_request();
  void read_body();
  void send_head(const api_response& response, std::string_view length, bool has_body);
  void stream_more();

  http2_connection& owner_;
  const http2::stream_id id_;
  std::size_t header_bytes_ = 0;
  std::size_t body_bytes_ = 0;
  std::size_t body_bytes_max_ = 0;
  bool expects_continue_ = false;
  bool has_all_headers_ = false;
  bool is_half_closed_ = false;
  bool is_awake_ = false;
};

}  // namespace troupe::gateway
