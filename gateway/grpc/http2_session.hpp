// The HTTP/2 side of one connection, on nghttp2: bytes in, calls, bytes out. It has no socket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "actors/runtime/rate_limit.hpp"
#include "actors/telemetry/metrics.hpp"
#include "gateway/grpc/server_call.hpp"

struct nghttp2_session;

namespace troupe::gateway::grpc {

// What the sessions of one server share.
struct session_context {
  method_table methods;
  std::size_t pending_bytes = 0;
  actors::gauge_metric* streams = nullptr;
  actors::counter_metric* calls = nullptr;
};

class http2_session {
 public:
  http2_session(session_context& context, call_owner& owner);
  ~http2_session();
  http2_session(const http2_session&) = delete;
  http2_session& operator=(const http2_session&) = delete;

  void receive(std::string_view bytes);
  // Appends some of what is to be sent; nothing, if that is all.
  void produce(std::string& output);

  // The client has sent its preface and settings.
  bool is_established() const { return is_established_; }
  // Nothing more will be read or produced.
  bool is_over() const;
  bool has_calls() const { return !streams_.empty(); }

  time_point next_deadline() const;
  void expire_calls(time_point now);
  void ping();
  // Ends every call as UNAVAILABLE, and accepts no new one.
  void shut_down();

 private:
  struct callbacks;
  struct stream {
    stream(call_owner& owner, std::size_t& pending_bytes, time_point now)
        : state(owner, pending_bytes, now) {}

    server_call state;
    bool has_responded = false;
    bool is_deferred = false;  // nghttp2 waits to be told of more data
    bool is_reset = false;
  };

  stream* find(std::int32_t id);
  void submit(std::int32_t id, stream& of);
  void count_reset();
  void refuse_flood();

  session_context& context_;
  call_owner& owner_;
  nghttp2_session* native_ = nullptr;
  std::map<std::int32_t, stream> streams_;
  std::string* output_ = nullptr;  // during produce()
  actors::rate_limit resets_;
  std::size_t continuations_ = 0;
  bool is_established_ = false;
  bool is_flooded_ = false;
  bool has_failed_ = false;
};

}  // namespace troupe::gateway::grpc
