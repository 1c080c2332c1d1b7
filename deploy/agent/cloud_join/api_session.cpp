#include "deploy/agent/cloud_join/api_session.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>
#include <poll.h>
#include <pugixml.hpp>

#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/cluster/snapshots/s3_signature.hpp"
#include "actors/net/http_client/curl_transport.hpp"
#include "actors/net/http_client/retries.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/error_reason.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr int status_ok = 200;

// The code and message of an error response, in the format of any of the providers.
std::string api_error(const http::response& response) {
  std::string code;
  std::string message;
  if (const auto json = document::from_json(response.body)) {
    const auto error = (*json)["error"];
    code = first_of(
        {error.text(), error["code"].text(), (*json)["__type"].text(),
         error["errors"].items().empty() ? "" : error["errors"].items()[0]["reason"].text()});
    message = first_of({error["message"].text(), (*json)["error_description"].text(),
                        (*json)["message"].text(), (*json)["Message"].text()});
  } else if (pugi::xml_document xml; xml.load_buffer(response.body.data(), response.body.size())) {
    const auto error =
        xml.find_node([](pugi::xml_node node) { return std::string_view(node.name()) == "Error"; });
    code = error.child_value("Code");
    message = error.child_value("Message");
  }
  return fmt::format("status {}{}{}{}{}", response.status, code.empty() ? "" : ": ", code,
                     message.empty() ? "" : ": ", message);
}

// AWS and Google also throttle with status 400 and 403.
bool is_throttled(const http::response& response) {
  if (response.status == status_ok)
    return false;
  const auto text = actors::folded(api_error(response));
  return text.find("throttl") != std::string::npos ||
         text.find("requestlimitexceeded") != std::string::npos ||
         text.find("ratelimitexceeded") != std::string::npos;
}

}  // namespace

api_session::api_session(cancel_check is_canceled, std::chrono::seconds timeout)
    : is_canceled_(std::move(is_canceled)),
      timeout_(timeout),
      deadline_(actors::steady_now() + timeout) {}

bool api_session::has_ended() const {
  return actors::steady_now() >= deadline_ || is_canceled_();
}

result<http::response> api_session::send(const http::request& sent) const {
  constexpr std::chrono::milliseconds request_timeout{20'000};
  constexpr std::chrono::milliseconds connect_timeout{5000};
  const auto url = actors::parse_target_url(sent.url);
  if (!url)
    return failure{errc::failed, "invalid URL: " + url.error().detail};
  auto bounded = sent;
  bounded.timeout = std::min(sent.timeout, request_timeout);
  bounded.connect_timeout = std::min(sent.connect_timeout, connect_timeout);
  bounded.response_bytes_max = std::min(sent.response_bytes_max, cloud_response_bytes_max);
  const auto started = http::transfer::start(std::move(bounded), options);
  if (!started)
    return started.error();
  while (!has_ended()) {
    ::pollfd progress{(*started)->descriptor(), POLLIN, 0};
    if (::poll(&progress, 1, static_cast<int>(cancel_check_interval.count())) <= 0)
      continue;
    auto outcome = (*started)->advance();
    if (outcome && !*outcome)
      return with_detail(outcome->error(), url->authority + ": " + outcome->error().detail);
    if (outcome)
      return *std::move(outcome);
  }
  return failure{errc::unavailable, url->authority + ": no response"};
}

bool api_session::pause(std::chrono::milliseconds time) const {
  const auto end = actors::steady_now() + time;
  while (!has_ended()) {
    if (actors::steady_now() >= end)
      return true;
    ::poll(nullptr, 0, static_cast<int>(cancel_check_interval.count()));
  }
  return false;
}

result<std::string> api_session::fetch(std::string_view what, const http::request& sent) const {
  // Agents that start together must not retry together.
  constexpr std::uint64_t spread_ms = 400;
  const std::chrono::milliseconds first_pause(spread_ms + (actors::random_seed() % spread_ms));
  constexpr auto longest_pause = 5min;
  const auto error_of = [what](const result<http::response>& failed) {
    return fmt::format("{}: {}", what, failed ? api_error(*failed) : failed.error().detail);
  };
  const auto warn = [&](const result<http::response>& failed, std::chrono::milliseconds wait) {
    actors::log::warn("agent: Retrying a cloud API request: wait={}ms error={}", wait.count(),
                      printable(error_of(failed)));
  };
  auto response = http::send_with_retries(*this, [&sent] { return sent; },
                                          {.first_pause = first_pause,
                                           .pause_max = longest_pause,
                                           .is_also_transient = is_throttled,
                                           .on_retry = warn});
  if (response && response->status == status_ok)
    return std::move(response->body);
  return failure{errc::failed, error_of(response)};
}

result<document> api_session::fetch_json(std::string_view what, const http::request& sent) const {
  const auto body = fetch(what, sent);
  if (!body)
    return body.error();
  auto parsed = document::from_json(*body);
  if (!parsed)
    return failure{errc::failed, fmt::format("{}: the response is not a JSON object", what)};
  return parsed;
}

result<std::string> api_session::fetch_token(std::string_view what, const http::request& sent) {
  const auto response = fetch_json(what, sent);
  if (!response)
    return response.error();
  auto token = (*response)["access_token"].text();
  if (token.empty())
    return failure{errc::failed, fmt::format("{}: the response has no access_token", what)};
  hide(token);
  return token;
}

void api_session::hide(const std::string& secret) {
  if (secret.empty())
    return;
  secrets_.push_back(secret);
  secrets_.push_back(actors::percent_encoded(secret));
}

std::string api_session::printable(std::string error) const {
  constexpr std::size_t error_bytes_max = 600;
  for (const auto& secret : secrets_) {
    std::string cleaned;
    std::size_t from = 0;
    for (auto at = error.find(secret); at != std::string::npos; at = error.find(secret, from)) {
      cleaned.append(error, from, at - from).append("hidden");
      from = at + secret.size();
    }
    error = cleaned.append(error, from);
  }
  error.resize(std::min(error.size(), error_bytes_max));
  std::ranges::replace_if(
      error, [](unsigned char each) { return each < ' '; }, ' ');
  if (actors::steady_now() < deadline_)
    return error;
  return fmt::format("timed out after {}s: {}", timeout_.count(), error);
}

result<void> for_each_page(
    const std::function<result<std::string>(const std::string& cursor)>& read_page) {
  std::string cursor;
  for (std::size_t page = 0; page < cloud_pages_max; ++page) {
    auto next = read_page(cursor);
    if (!next)
      return next.error();
    if (next->empty())
      return {};
    if (*next == cursor)
      return failure{errc::failed, "the listing repeats a page"};
    cursor = *std::move(next);
  }
  return failure{errc::failed, fmt::format("the listing has more than {} pages", cloud_pages_max)};
}

result<void> for_each_scope(
    const api_session& session, const std::vector<std::string>& scopes,
    const std::function<result<void>(const std::string& scope)>& read_scope) {
  result<void> outcome;
  for (const auto& scope : scopes) {
    if (auto read = read_scope(scope); outcome)
      outcome = std::move(read);
    if (!outcome && session.has_ended())
      break;
  }
  return outcome;
}

http::request metadata_get(std::string url, http::header_map headers) {
  return {.url = std::move(url),
          .headers = std::move(headers),
          .timeout = std::chrono::seconds{5},
          .connect_timeout = std::chrono::seconds{1},
          .response_bytes_max = cloud_credential_bytes_max,
          .may_use_proxy = false};
}

http::request bearer_get(std::string url, const std::string& token) {
  return {.url = std::move(url), .headers = {{"authorization", "Bearer " + token}}};
}

http::request form_post(std::string url, const parameter_map& form) {
  return {.method = "POST",
          .url = std::move(url),
          .headers = {{"content-type", "application/x-www-form-urlencoded"}},
          .body = actors::snapshots::s3_query(form)};
}

std::string with_query(const std::string& url, parameter_map parameters) {
  std::erase_if(parameters, [](const auto& each) { return each.second.empty(); });
  return parameters.empty() ? url : url + "?" + actors::snapshots::s3_query(parameters);
}

std::string base_url(std::string text) {
  while (text.ends_with('/'))
    text.pop_back();
  return text.find("://") == std::string::npos ? "https://" + text : text;
}

result<void> require_tls(std::string_view what, const std::string& url) {
  const auto parsed = actors::parse_target_url(url);
  if (parsed && (parsed->uses_tls() || http::is_loopback_host(parsed->host)))
    return {};
  return failure{errc::failed,
                 fmt::format("{} must be an https URL, or name a loopback address", what)};
}

std::string variable(const char* name) {
  return actors::snapshots::process_environment(name);
}

std::string first_of(std::initializer_list<std::string> values) {
  const auto* found = std::ranges::find_if(values, [](const auto& each) { return !each.empty(); });
  return found == values.end() ? std::string() : *found;
}

result<std::string> read_credential_file(const std::string& path) {
  const auto text = actors::read_text_file(path, {.bytes_max = cloud_credential_bytes_max});
  if (!text)
    return text.error();
  return std::string(actors::trimmed(*text));
}

}  // namespace troupe::agent::cloud_join
