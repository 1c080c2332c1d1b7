#include "actors/health_prober/http_expectations.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <fmt/core.h>
#include <re2/re2.h>

#include "actors/system/http_text.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::actors {

namespace {

messages::failure invalid_expectation(std::string why) {
  return {messages::errc::bad_request, std::move(why)};
}

std::optional<int> parse_status_code(std::string_view text) {
  text = trimmed(text);
  int code = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, code);
  if (error != std::errc{} || stop != end || text.size() != 3 || code < 100 || code > 599)
    return std::nullopt;
  return code;
}

}  // namespace

messages::result<http_expectations> http_expectations::parse(
    const messages::CheckDefinition& definition) {
  const auto& status = definition.expected_status();
  const auto& pattern = definition.expected_body_pattern();
  if (status.size() > text_bytes_max || pattern.size() > text_bytes_max)
    return invalid_expectation(fmt::format(
        "{} is longer than {} bytes",
        status.size() > text_bytes_max ? "ExpectedStatus" : "ExpectedBodyPattern", text_bytes_max));
  if (!pattern.empty() && definition.method() == "HEAD")
    return invalid_expectation("ExpectedBodyPattern cannot be set for HEAD, which returns no body");
  http_expectations parsed;
  if (auto valid = parsed.parse_status(status); !valid)
    return valid.error();
  if (auto valid = parsed.parse_pattern(pattern); !valid)
    return valid.error();
  return parsed;
}

messages::result<void> http_expectations::parse_status(const std::string& text) {
  status_text_ = text;
  for (std::size_t at = 0; !text.empty() && at <= text.size();) {
    const auto end = std::min(text.find(',', at), text.size());
    const auto item = std::string_view(text).substr(at, end - at);
    at = end + 1;
    const auto dash = item.find('-');
    const auto first = parse_status_code(item.substr(0, dash));
    const auto last = dash == item.npos ? first : parse_status_code(item.substr(dash + 1));
    if (!first || !last || *first > *last)
      return invalid_expectation(
          fmt::format("ExpectedStatus: {} is neither a status code from 100 to 599 nor an "
                      "ascending range such as 200-299",
                      messages::go_quote(item)));
    ranges_.push_back({*first, *last});
  }
  return {};
}

messages::result<void> http_expectations::parse_pattern(const std::string& text) {
  if (text.empty())
    return {};
  auto compiled = messages::filter::compile_go_regexp(text);
  if (!compiled)
    return invalid_expectation("ExpectedBodyPattern: " + compiled.error().detail);
  if (const int size = (*compiled)->ProgramSize(); size > pattern_instructions_max)
    return invalid_expectation(
        fmt::format("ExpectedBodyPattern is too complex: it compiles to {} instructions (limit: "
                    "{}); use smaller repeat counts and character classes",
                    size, pattern_instructions_max));
  pattern_text_ = text;
  pattern_ = *std::move(compiled);
  return {};
}

bool http_expectations::lists_status(int code) const {
  return std::ranges::any_of(
      ranges_, [code](const auto& range) { return code >= range.first && code <= range.last; });
}

http_expectations::verdict http_expectations::evaluate(int code, std::string_view body,
                                                       std::string_view body_error) const {
  const bool is_accepted = ranges_.empty() ? code >= 200 && code <= 299 : lists_status(code);
  if (!is_accepted)
    return {code == 429 ? check_status::warning : check_status::critical,
            ranges_.empty() ? std::string() : "expected status " + status_text_};
  if (!needs_body())
    return {check_status::passing, {}};
  const bool is_cut = body.size() >= body_bytes_max;
  // The start of a body may match where the whole would not.
  if (!is_cut && !body_error.empty())
    return {check_status::critical, fmt::format("body is incomplete: {}", body_error)};
  if (messages::filter::matches_anywhere(*pattern_, body))
    return {check_status::passing, {}};
  return {check_status::critical,
          fmt::format("body does not match `{}`{}", pattern_text_,
                      is_cut ? fmt::format(" in its first {} bytes", body_bytes_max) : "")};
}

}  // namespace troupe::actors
