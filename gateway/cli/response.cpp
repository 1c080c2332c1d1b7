#include "gateway/cli/response.hpp"

#include <fmt/format.h>

namespace troupe::gateway::cli {

namespace json = boost::json;

messages::result<void> decode_body(json::value from, confirmation& /*to*/) {
  return from.is_bool() && !from.get_bool() ? expected_type("true") : messages::result<void>();
}

messages::result<void> decode_body(json::value from, bool& to) {
  if (!from.is_bool())
    return expected_type("a boolean");
  to = from.get_bool();
  return {};
}

messages::result<void> decode_body(json::value from, std::string& to) {
  if (!from.is_string())
    return expected_type("a string");
  to = std::string_view(from.get_string());
  return {};
}

messages::result<void> decode_body(json::value from, json_object& to) {
  if (!from.is_object())
    return from.is_null() ? messages::result<void>() : expected_type("an object");
  to = std::move(from.get_object());
  return {};
}

messages::result<void> decode_body(json::value from, json::value& to) {
  to = std::move(from);
  return {};
}

messages::result<void> decode_body(const json::value& from, google::protobuf::Message& to) {
  return messages::from_json(json::serialize(from), to, {.ignore_unknown = true});
}

messages::failure expected_type(const char* type) {
  return {messages::errc::io, std::string("expected ") + type};
}

messages::failure unreadable_response(const std::string& method, const std::string& target,
                                      const std::string& cause) {
  return {messages::errc::io, fmt::format("unreadable response to {} {}: {}", method,
                                          target.substr(0, target.find('?')), cause)};
}

}  // namespace troupe::gateway::cli
