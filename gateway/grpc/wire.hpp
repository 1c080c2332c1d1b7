// gRPC's encodings on top of HTTP/2. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/grpc/call.hpp"

namespace troupe::gateway::grpc {

// "application/grpc", alone or with the Protobuf subtype.
bool is_grpc_content_type(std::string_view value);

// The value of grpc-timeout, such as "250m". Nothing: malformed.
std::optional<std::chrono::nanoseconds> parse_timeout(std::string_view value);

// The value of grpc-message. A long text is cut, because clients bound the size of trailers.
std::string encode_status_message(std::string_view text);

inline constexpr std::size_t message_prefix_bytes = 5;
std::string message_prefix(std::size_t message_bytes);

// Splits the bytes of a stream into messages. It holds only what has arrived, never what a prefix
// announces.
class message_reader {
 public:
  struct step {
    std::optional<std::string> message;
    std::optional<status> refusal;  // ends the stream
  };

  // Consumes `input` up to the end of the next message.
  step read(std::string_view& input);
  bool is_inside_message() const { return !prefix_.empty(); }

 private:
  std::string prefix_;
  std::string body_;
};

}  // namespace troupe::gateway::grpc
