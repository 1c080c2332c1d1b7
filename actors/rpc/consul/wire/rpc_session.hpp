// Either side of Consul's RPC: calls on the streams of one yamux session. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "actors/rpc/consul/wire/values.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::consul {

inline constexpr std::size_t yamux_header_bytes = 12;

// The encoded body, or the server's error.
using call_result = messages::result<std::string>;

// A call without yamux. `response` holds two values that a value_scanner has accepted.
std::string encode_call(std::string_view method, const value& arguments);
call_result decode_response(std::string response);
std::string encode_response(std::uint64_t sequence, const call_result& outcome);

class rpc_session {
 public:
  struct events {
    std::vector<std::pair<std::uint64_t, call_result>> responses;  // by call ID
    std::vector<std::pair<std::uint32_t, std::string>> requests;   // by stream
    std::vector<std::uint32_t> canceled;  // streams that ended before their response
    bool has_pong = false;
  };

  explicit rpc_session(std::size_t message_bytes_max = messages::limits::link_frame_bytes_max)
      : message_bytes_max_(message_bytes_max) {}

  // The listener's side.
  static rpc_session accepted(std::size_t request_bytes_max);
  void respond(std::uint32_t stream_id, const std::string& response);
  // Of responses that wait for their stream's window.
  std::size_t unsent_bytes() const { return unsent_bytes_ + output_.size(); }

  // `id` is not 0, and `request` is from encode_call().
  void call(std::uint64_t id, std::string request);
  void ping();
  // After a failure the session is over.
  messages::result<void> receive(std::string_view bytes, events& out);
  std::string take_output() { return std::exchange(output_, {}); }

 private:
  static constexpr std::uint32_t initial_window = 256 << 10;

  // It carries one call at a time.
  struct stream {
    std::uint64_t call = 0;  // 0: idle
    std::string unsent;
    std::string received;
    value_scanner scanner{2};
    std::uint64_t send_window = initial_window;
    std::uint32_t receive_window = initial_window;
    bool is_acknowledged = false;
  };
  enum class frame_type : std::uint8_t { data, window, ping, go_away };
  struct header {
    frame_type type = frame_type::data;
    std::uint16_t flags = 0;
    std::uint32_t stream = 0;
    std::uint32_t length = 0;
  };

  void write(const header& head);
  void start_queued();
  void flush(std::uint32_t id, stream& to);
  messages::result<void> on_frame(const header& head, std::string_view data, events& out);
  messages::result<void> on_data(std::uint32_t id, std::string_view data, events& out);
  void remove(std::uint32_t id, events& out);

  std::size_t message_bytes_max_;
  std::unordered_map<std::uint32_t, stream> streams_;
  std::vector<std::uint32_t> idle_;
  std::deque<std::pair<std::uint64_t, std::string>> queued_;
  std::uint32_t next_stream_ = 1;
  std::size_t unacknowledged_ = 0;
  std::size_t unsent_bytes_ = 0;
  bool is_accepted_ = false;
  std::string input_;
  std::string output_;
};

}  // namespace troupe::actors::consul
