#include "gateway/http/page.hpp"

#include <cstdint>
#include <limits>

#include "gateway/http/read_options.hpp"
#include "gateway/http/url.hpp"

namespace troupe::gateway {

m::result<m::KvPage> parse_page(const api_request& http) {
  m::KvPage page;
  if (http.has("limit")) {
    const auto limit = parse_uint(http.value("limit"));
    if (!limit || *limit == 0 || *limit > std::numeric_limits<std::int32_t>::max())
      return m::failure{m::errc::bad_request, "Invalid limit: must be a positive integer"};
    page.set_limit(static_cast<std::uint32_t>(*limit));
  }
  page.set_after(std::string(http.value("after")));
  return page;
}

void tell_next(const std::string& last, api_response& response) {
  if (!last.empty())
    response.header("X-Troupe-After", encode_query({{"after", last}}).substr(6));
}

}  // namespace troupe::gateway
