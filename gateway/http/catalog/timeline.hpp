// /v1/timeline: what changed its state, when, and why.
#pragma once

#include <cstdint>

#include "actors/catalog/requests.hpp"
#include "gateway/http/endpoint.hpp"
#include "messages/catalog/timeline.pb.h"

namespace troupe::gateway {

struct timeline_read : endpoint<m::TimelineQuery> {
  static constexpr auto shared = sharing::always;
  static m::result<message> parse(api_request& http);
  static api_response render(reply& answer, const api_request& http);
};

// ?since=10m becomes the time that was ten minutes ago.
void settle_since(api_request& http, std::int64_t unix_now_ns);

}  // namespace troupe::gateway
