#include "gateway/xds/resources/envoy_values.hpp"

#include <algorithm>

#include "messages/network/ip_address.hpp"

namespace troupe::gateway::xds::values {

void set_duration(std::int64_t nanoseconds, google::protobuf::Duration& into) {
  constexpr std::int64_t ns_per_second = 1000 * ns_per_ms;
  constexpr std::int64_t longest = ns_per_second * 1'000'000'000;  // 31 years
  const auto bounded = nanoseconds <= 0 ? 0 : std::clamp(nanoseconds, ns_per_ms, longest);
  into.set_seconds(bounded / ns_per_second);
  into.set_nanos(static_cast<std::int32_t>(bounded % ns_per_second));
}

void set_address(const std::string& host, int port, envoy::config::core::v3::Address& into) {
  into.mutable_socket_address()->set_address(host);
  into.mutable_socket_address()->set_port_value(static_cast<std::uint32_t>(port));
}

void set_type(std::string_view message_type, google::protobuf::Any& into) {
  const std::string prefix = "type.googleapis.com/";
  into.set_type_url((message_type.starts_with(prefix) ? "" : prefix) + std::string(message_type));
}

bool is_ip_address(std::string_view text) {
  return is_single_line(text) && !messages::ip_address_bytes(text).empty();
}

bool is_port(std::int64_t number) {
  return number > 0 && number <= 65535;
}

bool is_http2(std::string_view protocol) {
  return protocol == "http2" || protocol == "grpc";
}

bool is_single_line(std::string_view text) {
  return text.find_first_of(std::string_view("\0\r\n", 3)) == std::string_view::npos;
}

std::string escape_stray_percents(std::string_view format, messages::format_origin origin) {
  return messages::parse_envoy_format(format, messages::format_use::access_log, origin).escaped;
}

}  // namespace troupe::gateway::xds::values
