// Single values in the form that Envoy accepts.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <google/protobuf/any.pb.h>
#include <google/protobuf/duration.pb.h>

#include "messages/envoy/core.pb.h"
#include "messages/mesh/envoy_format.hpp"

namespace troupe::gateway::xds::values {

inline constexpr std::int64_t ns_per_ms = 1'000'000;

// Envoy counts milliseconds, so a positive duration is at least one. A negative one becomes 0.
void set_duration(std::int64_t nanoseconds, google::protobuf::Duration& into);
void set_address(const std::string& host, int port, envoy::config::core::v3::Address& into);
// For an extension without settings.
void set_type(std::string_view message_type, google::protobuf::Any& into);

bool is_ip_address(std::string_view text);
bool is_port(std::int64_t number);
bool is_http2(std::string_view protocol);
// Envoy takes no NUL, CR or LF where it expects a header's name or value.
bool is_single_line(std::string_view text);

// Keeps %% and valid command operators such as %REQ(x-id)%, and doubles any other %, for which
// Envoy would reject the whole resource.
std::string escape_stray_percents(std::string_view format,
                                  messages::format_origin origin = messages::format_origin::stored);

}  // namespace troupe::gateway::xds::values
