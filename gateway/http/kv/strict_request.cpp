#include "gateway/http/kv/strict_request.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway {

m::result<void> refuse_other_parameters(const api_request& http,
                                        std::initializer_list<std::string_view> own) {
  constexpr std::string_view common[] = {"dc",         "token", "pretty",   "stale",
                                         "consistent", "ns",    "partition"};
  for (const auto& each : http.query) {
    if (std::ranges::count(own, each.name) + std::ranges::count(common, each.name) == 0)
      return m::failure{m::errc::bad_request,
                        fmt::format("Unknown parameter {}: this request takes {}",
                                    m::go_quote(each.name), fmt::join(own, ", "))};
  }
  return {};
}

api_response refusal_response(const m::CommandResult& outcome) {
  return render_failure(
      {outcome.code() == 0 ? m::errc::failed : static_cast<m::errc>(outcome.code()),
       outcome.error(), m::reason_numbered(outcome.reason())});
}

}  // namespace troupe::gateway
