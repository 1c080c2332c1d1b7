#include "gateway/http/request_class.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace troupe::gateway {

actors::admission::request_class class_of(const api_request& request) {
  using actors::admission::request_class;
  // What keeps sessions and checks alive, and what shows an operator the overload.
  constexpr auto urgent = std::to_array<std::string_view>(
      {"/v1/session/renew/", "/v1/agent/check/pass/", "/v1/agent/check/warn/",
       "/v1/agent/check/fail/", "/v1/agent/check/update/", "/v1/status/", "/v1/agent/callers",
       "/v1/agent/metrics"});
  constexpr std::size_t urgent_body_bytes = std::size_t{64} << 10U;
  const auto is_path = [&](std::string_view prefix) { return request.path.starts_with(prefix); };
  if (request.body.size() <= urgent_body_bytes && std::ranges::any_of(urgent, is_path))
    return request_class::priority;
  if (request.method != http_method::get && request.method != http_method::head &&
      !is_path("/v1/discovery-chain/"))  // its POST is a read
    return request_class::write;
  const auto index = request.value("index");
  const bool blocks =
      (!index.empty() && index != "0") || request.has("hash") || request.has("stream");
  return blocks ? request_class::watch : request_class::read;
}

}  // namespace troupe::gateway
