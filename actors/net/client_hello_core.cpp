#include "actors/net/client_hello_core.hpp"

#include <algorithm>

#include "messages/text/ascii.hpp"

namespace troupe::actors::net {

namespace {

// RFC 8446, sections 4.1.2 and 5.1; RFC 6066, section 3.
constexpr std::string_view handshake_record_start = "\x16\x03";
constexpr std::size_t record_header_bytes = 5;
constexpr std::size_t record_payload_bytes = 16'384;
constexpr std::size_t message_header_bytes = 4;
constexpr char client_hello_type = 1;
constexpr std::size_t version_and_random_bytes = 34;
constexpr std::size_t server_name_extension = 0;
constexpr std::size_t host_name_type = 0;
constexpr std::size_t host_name_bytes = 255;
constexpr std::string_view hello_too_large = "the ClientHello is larger than 32 KiB";

// Past the end, it returns nothing and is no longer intact.
class tls_fields {
 public:
  explicit tls_fields(std::string_view bytes) : rest_(bytes) {}

  std::string_view bytes(std::size_t count) {
    is_intact_ = is_intact_ && count <= rest_.size();
    const auto taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return is_intact_ ? taken : std::string_view();
  }
  std::size_t number(std::size_t width) {
    std::size_t value = 0;
    for (const char byte : bytes(width))
      value = (value << 8U) | static_cast<unsigned char>(byte);
    return value;
  }
  std::string_view with_length(std::size_t width) { return bytes(number(width)); }

  bool is_empty() const { return rest_.empty(); }
  bool ends_exactly() const { return is_intact_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool is_intact_ = true;
};

}  // namespace

hello_status client_hello_reader::feed(std::string_view input) {
  received_.append(input);
  if (status_ == hello_status::incomplete)
    status_ = read_records();
  return status_;
}

hello_status client_hello_reader::read_records() {
  while (true) {
    const auto rest = std::string_view(received_).substr(consumed_);
    if (!handshake_record_start.starts_with(rest.substr(0, handshake_record_start.size())))
      return reject("not a TLS handshake");
    if (rest.size() < record_header_bytes)
      return hello_status::incomplete;
    const auto size = tls_fields(rest.substr(3)).number(2);
    if (size == 0 || size > record_payload_bytes)
      return reject("a TLS record has an invalid length");
    if (consumed_ + record_header_bytes + size > client_hello_bytes_max)
      return reject(hello_too_large, hello_status::too_large);
    if (rest.size() < record_header_bytes + size)
      return hello_status::incomplete;
    message_.append(rest.substr(record_header_bytes, size));
    consumed_ += record_header_bytes + size;
    if (const auto status = read_message(); status != hello_status::incomplete)
      return status;
  }
}

hello_status client_hello_reader::read_message() {
  if (message_.front() != client_hello_type)
    return reject("the first TLS message is not a ClientHello");
  if (message_.size() < message_header_bytes)
    return hello_status::incomplete;
  const std::string_view message = message_;
  const auto size = tls_fields(message.substr(1)).number(3);
  if (size > client_hello_bytes_max)
    return reject(hello_too_large, hello_status::too_large);
  if (message.size() < message_header_bytes + size)
    return hello_status::incomplete;

  tls_fields hello(message.substr(message_header_bytes, size));
  hello.bytes(version_and_random_bytes);
  hello.with_length(1);  // session ID
  hello.with_length(2);  // cipher suites
  hello.with_length(1);  // compression methods
  if (!hello.is_empty())
    extensions_ = hello.with_length(2);
  tls_fields extensions(extensions_);
  while (!extensions.is_empty()) {
    const auto type = extensions.number(2);
    const auto content = extensions.with_length(2);
    if (type == server_name_extension && read_server_name(content) != hello_status::complete)
      return hello_status::malformed;
  }
  if (!hello.ends_exactly() || !extensions.ends_exactly())
    return reject("the ClientHello is malformed");
  return hello_status::complete;
}

std::string_view client_hello_reader::extension(std::uint16_t type) const {
  for (tls_fields all(extensions_); !all.is_empty();) {
    const bool is_it = all.number(2) == type;
    if (const auto content = all.with_length(2); is_it)
      return content;
  }
  return {};
}

// With two names, the next hop could act on another one than this gateway.
hello_status client_hello_reader::read_server_name(std::string_view extension) {
  tls_fields outer(extension);
  tls_fields list(outer.with_length(2));
  const auto type = list.number(1);
  const auto name = list.with_length(2);
  if (!server_name_.empty() || !outer.ends_exactly() || !list.ends_exactly() ||
      type != host_name_type)
    return reject("the server name extension must have exactly one host name");
  const auto is_control = [](unsigned char byte) { return byte < ' ' || byte == 0x7f; };
  if (name.empty() || name.size() > host_name_bytes || std::ranges::any_of(name, is_control))
    return reject("the server name is invalid");
  server_name_ = messages::folded(name);
  return hello_status::complete;
}

hello_status client_hello_reader::reject(std::string_view why, hello_status status) {
  error_ = why;
  server_name_.clear();
  return status;
}

}  // namespace troupe::actors::net
