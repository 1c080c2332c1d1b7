// The types in which api_client returns a response's body.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "gateway/cli/conversation.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// Nothing is read, but the body must be what the route returns, and not `false`.
struct confirmation {};
// Any bytes but a web page, in `body`.
struct raw_body {};
using json_object = boost::json::object;
using object_list = std::vector<json_object>;
using string_list = std::vector<std::string>;

template <class T>
struct typed_response : http_answer {
  T value{};  // empty unless the status is 200
};

messages::result<void> decode_body(boost::json::value from, confirmation& to);
messages::result<void> decode_body(boost::json::value from, bool& to);
messages::result<void> decode_body(boost::json::value from, std::string& to);
messages::result<void> decode_body(boost::json::value from, json_object& to);
messages::result<void> decode_body(boost::json::value from, boost::json::value& to);
messages::result<void> decode_body(const boost::json::value& from, google::protobuf::Message& to);

messages::failure expected_type(const char* type);

template <class T>
messages::result<void> decode_body(boost::json::value from, std::vector<T>& to) {
  if (!from.is_array())
    return from.is_null() ? messages::result<void>() : expected_type("an array");
  for (auto& each : from.get_array()) {
    if (auto decoded = decode_body(std::move(each), to.emplace_back()); !decoded)
      return decoded;
  }
  return {};
}

// errc::io, "unreadable response to GET /v1/kv/a: <cause>".
messages::failure unreadable_response(const std::string& method, const std::string& target,
                                      const std::string& cause);

}  // namespace troupe::gateway::cli
