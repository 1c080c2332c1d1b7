#include "gateway/http/request_body.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/http/gateway.hpp"
#include "gateway/http/server/body_budget.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits.hpp"
#include "messages/limits/http.hpp"
#include "messages/limits/storage.hpp"

namespace troupe::gateway {

namespace {

// Paths, by their beginning, whose JSON body becomes a log entry or a local registration.
constexpr auto storing_paths = std::to_array<std::string_view>({
    "/v1/acl/auth-method",
    "/v1/acl/binding-rule",
    "/v1/acl/policy",
    "/v1/acl/role",
    "/v1/acl/token",
    "/v1/agent/check/register",
    "/v1/agent/connect/proxy",
    "/v1/agent/service/",
    "/v1/catalog/register",
    "/v1/config",
    "/v1/connect/ca/configuration",
    "/v1/connect/intentions",
    "/v1/internal/service-virtual-ip",
    "/v1/query",
    "/v1/session/create",
});

// An entry is parsed into a tree first, at 300 bytes a value. 30,000 intentions fit.
constexpr std::size_t config_entry_values_max = std::size_t{1} << 18;

// An empty list or object counts twice.
std::size_t count_json_values(std::string_view json) {
  std::size_t count = 1;
  bool in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    if (c == '"')
      in_string = !in_string;
    else if (in_string)
      at += c == '\\' ? 1 : 0;
    else if (c == ',' || c == '[' || c == '{')
      ++count;
  }
  return count;
}

parsed_message parse_within_limits(api_request& request, const body_parser& parser) {
  const bool is_entry = request.path.starts_with("/v1/config");
  const auto most = is_entry ? config_entry_values_max : m::limits::body_values_max;
  if (request.body.size() <= most || count_json_values(request.body) <= most)
    return parser.parse(request);
  if (is_entry)
    m::limit_reached<"config_entry_values_max">();
  else
    m::limit_reached<"body_values_max">();
  return m::failure{m::errc::too_large, "Request body too large: it has more than " +
                                            std::to_string(most) + " JSON values."};
}

}  // namespace

std::size_t body_limit_of(const api_request& request, const gateway_options& options) {
  const std::string_view path = request.path;
  if (path.starts_with("/v1/kv/"))
    return options.kv_value_bytes_max;
  if (request.method == http_method::get || request.method == http_method::delete_)
    return m::limits::small_body_bytes_max;
  if (path == "/v1/snapshot")  // it goes to the disk
    return m::limits::snapshot_bytes_max;
  // Whoever allows for larger values means those of transactions, too.
  if (path == "/v1/txn")
    return std::max(options.txn_bytes_max, options.kv_value_bytes_max);
  if (std::ranges::any_of(storing_paths, [&](auto each) { return path.starts_with(each); }))
    return m::limits::stored_body_bytes_max;
  // A check's output is truncated, not refused.
  return path.starts_with("/v1/agent/check/") ? options.body_bytes_max
                                              : m::limits::small_body_bytes_max;
}

bool is_slow_to_parse(const api_request& request) {
  return request.body.size() > m::limits::io_thread_bytes_max &&
         request.method != http_method::get && !request.path.starts_with("/v1/kv/");
}

void parse_on_worker(gateway& self, exchange& what, const body_parser& parser) {
  // The client may hang up meanwhile, so the worker has a request and a share of its own.
  struct parsing {
    api_request request;
    body_budget::share buffered{process_body_budget()};
    parsed_message message = m::failure{};
  };
  const auto work = std::make_shared<parsing>();
  auto body = std::exchange(what.request.body, {});
  work->request = what.request;
  work->request.body = std::move(body);
  work->buffered.resize(work->request.body.size());
  const auto ticket = self.wait(what, m::limits::large_answer_timeout);
  self.thread().run_beside(
      [work, &parser] { work->message = parse_within_limits(work->request, parser); },
      [&self, alive = self.entry(), ticket, work, &parser] {
        auto* waiting = self.take(ticket);
        if (waiting == nullptr)
          return;
        waiting->request.body = std::move(work->request.body);
        if (work->message)
          parser.serve(self, *waiting, **work->message);
        else
          self.respond(*waiting, render_failure(work->message.error()));
      });
}

}  // namespace troupe::gateway
