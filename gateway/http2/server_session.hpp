// The server's side of one HTTP/2 connection, on nghttp2: bytes in, stream events, bytes out. It
// has no socket. gRPC and the HTTPS API derive from it, and keep the state of their streams.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/rpc/rate_limit.hpp"

struct nghttp2_session;

namespace troupe::gateway::http2 {

using stream_id = std::int32_t;
using header_fields = std::vector<std::pair<std::string_view, std::string_view>>;

// RFC 9113, section 7.
enum class error_code : std::uint8_t { none = 0, internal = 2, cancel = 8, enhance_your_calm = 11 };

struct session_options {
  std::uint32_t streams_max = 0;
  std::uint32_t header_bytes_max = 0;  // only announced
  std::size_t continuations_max = 0;
  double resets_burst_max = 0;
  double resets_per_second_max = 0;
  // Pseudo-headers and Content-Length. The characters of header fields are always validated.
  bool validates_messages = true;
};

class server_session {
 public:
  server_session(const server_session&) = delete;
  server_session& operator=(const server_session&) = delete;

  // The virtual functions are called only from within these two.
  void receive(std::string_view bytes);
  // Appends some of what is to be sent; nothing, if that is all.
  void produce(std::string& output);

  // The client has sent its preface and settings.
  bool is_established() const { return is_established_; }
  // Nothing more will be read or produced.
  bool is_over() const;

  // -- These only queue. Header fields that HTTP/2 forbids are left out.
  void send_continue(stream_id id);
  void send_response(stream_id id, const header_fields& fields, bool has_body);
  void send_trailers(stream_id id, const header_fields& fields);
  // next_body_part() has more.
  void resume_body(stream_id id);
  void reset_stream(stream_id id, error_code why);
  void ping();
  // Accepts no new stream. Those that are open go on.
  void go_away(error_code why);

 protected:
  enum class limit : std::uint8_t { streams, resets, continuations };
  enum class followed_by : std::uint8_t { more, end, trailers };
  struct body_part {
    std::size_t bytes = 0;
    followed_by then = followed_by::more;
  };

  explicit server_session(const session_options& options);
  ~server_session();

  // A stream has ended early. Its work may go on, but no longer counts against streams_max.
  void count_reset();
  // Ends the connection with all its streams.
  void refuse_flood();

 private:
  struct callbacks;

  // The functions below get only streams that have been opened and not closed.
  virtual void on_stream_open(stream_id id) = 0;
  virtual void on_header(stream_id id, std::string_view name, std::string_view value) = 0;
  virtual void on_headers_end(stream_id id) = 0;
  virtual void on_data(stream_id id, std::string_view data) = 0;
  virtual void on_half_close(stream_id id) = 0;
  // The whole response is sent, and the request has not ended.
  virtual void on_early_response(stream_id id) = 0;
  virtual void on_stream_close(stream_id id) = 0;
  virtual void on_limit(limit reached) = 0;
  virtual void before_produce() = 0;
  virtual body_part next_body_part(stream_id id) = 0;
  virtual void take_body(stream_id id, std::size_t bytes, std::string& to) = 0;

  const session_options options_;
  nghttp2_session* native_ = nullptr;
  std::string* output_ = nullptr;  // during produce()
  actors::rate_limit resets_;
  std::size_t open_streams_ = 0;
  std::size_t continuations_ = 0;
  bool is_established_ = false;
  bool is_going_away_ = false;
  bool is_flooded_ = false;
  bool has_failed_ = false;
};

}  // namespace troupe::gateway::http2
