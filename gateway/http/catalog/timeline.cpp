#include "gateway/http/catalog/timeline.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/http/page.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

result<void> parse_kinds(const api_request& http, m::TimelineQuery& query) {
  constexpr auto& known = m::timeline_kinds::all;
  for (const auto& each : http.query) {
    if (each.name != "kind" || each.value.empty())
      continue;
    if (std::ranges::find(known, each.value) == known.end())
      return failure{errc::bad_request,
                     fmt::format("Invalid kind {}: must be one of {}", m::go_quote(each.value),
                                 fmt::join(known, ", "))};
    query.add_kinds(each.value);
  }
  return {};
}

result<void> parse_since(const api_request& http, m::TimelineQuery& query) {
  const auto text = http.value("since");
  if (text.empty())
    return {};
  const auto since = m::parse_go_time(text);
  if (!since)
    return failure{errc::bad_request,
                   "Invalid since " + m::go_quote(text) +
                       ": must be a duration such as 10m, or a time such as 2006-01-02T15:04:05Z"};
  query.set_since(*since);
  return {};
}

}  // namespace

result<m::TimelineQuery> timeline_read::parse(api_request& http) {
  auto query = with_page(read_query<m::TimelineQuery>(http), http);
  if (!query)
    return query;
  if (const auto& after = query->page().after(); !after.empty() && !m::parse_timeline_place(after))
    return failure{errc::bad_request,
                   "Invalid after: must be the value of an X-Troupe-After response header"};
  if (auto refused = parse_kinds(http, *query); !refused)
    return refused.error();
  if (auto refused = parse_since(http, *query); !refused)
    return refused.error();
  query->set_node(std::string(http.value("node")));
  query->set_service(std::string(http.value("service")));
  query->set_check(std::string(http.value("check")));
  query->set_only_new(http.has("new"));
  return query;
}

// The newest last, as in a log.
api_response timeline_read::render(m::Timeline& answer, const api_request& http) {
  auto& entries = *answer.mutable_entries();
  std::reverse(entries.pointer_begin(), entries.pointer_end());
  auto response = list_response(answer.meta(), entries, http);
  tell_next(answer.last(), response);
  return response;
}

void settle_since(api_request& http, std::int64_t unix_now_ns) {
  for (auto& each : http.query) {
    if (each.name != "since")
      continue;
    const auto ago = m::parse_go_duration(each.value);
    if (!ago || ago->count() < 0)
      continue;
    each.value.clear();
    m::append_go_time(each.value, unix_now_ns - ago->count());
  }
}

}  // namespace troupe::gateway
