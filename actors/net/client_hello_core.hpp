// Finds the server name in the TLS ClientHello that begins a connection. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::actors::net {

// With its record headers.
inline constexpr std::size_t client_hello_bytes_max = std::size_t{32} * 1024;

enum class hello_status : std::uint8_t { incomplete, complete, malformed, too_large };

// The result does not depend on how the input is divided, and each byte is read once.
class client_hello_reader {
 public:
  // Only the first result that is not `incomplete` counts; later input is just kept.
  hello_status feed(std::string_view input);

  // Once it is complete: in lower case, or empty if the client has sent none.
  const std::string& server_name() const { return server_name_; }
  // Once it is complete: the content of its first extension of that type, or empty.
  std::string_view extension(std::uint16_t type) const;
  // Once it is malformed or too large.
  std::string_view error() const { return error_; }
  // All input, to be passed on.
  const std::string& received() const { return received_; }

 private:
  hello_status read_records();
  hello_status read_message();
  hello_status read_server_name(std::string_view extension);
  hello_status reject(std::string_view why, hello_status status = hello_status::malformed);

  std::string received_;
  std::size_t consumed_ = 0;  // the whole records in received_
  std::string message_;       // their payloads
  std::string extensions_;
  std::string server_name_;
  std::string_view error_;
  hello_status status_ = hello_status::incomplete;
};

}  // namespace troupe::actors::net
