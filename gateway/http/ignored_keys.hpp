// Request bodies in which Consul ignores some keys (messages/json/extra_keys.hpp).
#pragma once

#include <google/protobuf/message.h>

#include "gateway/http/api_request.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_reader.hpp"
#include "messages/result.hpp"

namespace troupe::gateway {

// Logs names, never values.
void warn_of_ignored_keys(const api_request& http, const messages::json::ignored_keys& ignored);

// Like decode_body(), with that warning. Refuses a Token in the body if the request would run with
// the agent's default token instead, which may allow more.
messages::result<void> decode_body_and_warn(const api_request& http,
                                            google::protobuf::Message& into,
                                            messages::json_read_options options = {});

}  // namespace troupe::gateway
