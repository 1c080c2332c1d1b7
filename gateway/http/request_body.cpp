#include "gateway/http/request_body.hpp"

#include <algorithm>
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
  const bool is_entry = traits_of(request).body == body_kind::config_entry;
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
  const bool ignores_body =
      request.method == http_method::get || request.method == http_method::delete_;
  const auto kind = traits_of(request).body;
  switch (ignores_body && kind != body_kind::kv_value ? body_kind::small : kind) {
    case body_kind::small:
      break;
    case body_kind::stored:
    case body_kind::config_entry:
      return m::limits::stored_body_bytes_max;
    case body_kind::kv_value:
      return options.kv_value_bytes_max;
    case body_kind::transaction:  // a larger limit on values applies to transactions too
      return std::max(options.txn_bytes_max, options.kv_value_bytes_max);
    case body_kind::check_output:
      return options.body_bytes_max;
    case body_kind::snapshot:
      return m::limits::snapshot_bytes_max;
  }
  return m::limits::small_body_bytes_max;
}

bool is_slow_to_parse(const api_request& request) {
  return request.body.size() > m::limits::io_thread_bytes_max &&
         request.method != http_method::get && traits_of(request).body != body_kind::kv_value;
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
  self.run_on_worker(
      ticket, [work, &parser] { work->message = parse_within_limits(work->request, parser); },
      [&self, work, &parser](exchange& waiting) {
        waiting.request.body = std::move(work->request.body);
        if (work->message)
          parser.serve(self, waiting, **work->message);
        else
          self.respond(waiting, render_failure(work->message.error()));
      });
}

}  // namespace troupe::gateway
