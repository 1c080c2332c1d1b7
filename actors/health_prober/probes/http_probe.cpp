#include "actors/health_prober/probes/http_probe.hpp"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "actors/health_prober/http_expectations.hpp"
#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/health_prober/probes/http2_call.hpp"
#include "actors/health_prober/probes/http_connection.hpp"
#include "actors/health_prober/probes/response_body.hpp"
#include "actors/net/http_client/proxy_rules.hpp"
#include "actors/system/http_text.hpp"
#include "messages/limits/checks.hpp"

namespace troupe::actors {

namespace {

namespace asio = boost::asio;
namespace limits = messages::limits;
using messages::CheckDefinition;

// What is asked next: the check's own request at first, later what a redirect made of it.
struct hop {
  target_url url;
  std::string method;
  bool with_body = true;
  bool own_host = true;  // the Host header of the definition still applies
};

struct answer {
  int code = 0;
  std::string status;  // "200 OK"
  std::string location;
  std::string body;
  std::string body_start;  // only for a body pattern
  std::string body_error;  // why the body ended early
  std::string error;       // not empty: there was no answer
};

// Framing is ours to decide; Go's client ignores these too.
bool is_framing(const std::string& name) {
  return name == "content-length" || name == "transfer-encoding" || name == "trailer" ||
         name == "connection" || name == "host";
}

// What Go would refuse of the definition's headers, in its words; "" if nothing.
std::string refused_header(const CheckDefinition& definition) {
  for (const auto& [name, values] : definition.header()) {
    if (!is_token(name))
      return fmt::format("net/http: invalid header field name \"{}\"", name);
    for (const auto& value : values.values()) {
      if (!is_field_value(value))
        return fmt::format("net/http: invalid header field value for \"{}\"", name);
    }
  }
  return "";
}

bool has_header(const http_request& request, std::string_view name) {
  return std::any_of(request.headers.begin(), request.headers.end(), [&](const auto& each) {
    return folded(each.first) == name && !each.second.empty();
  });
}

http_request make_request(const CheckDefinition& definition, const hop& next) {
  http_request asked;
  asked.method = next.method;
  asked.scheme = next.url.scheme;
  asked.host = next.url.authority;
  asked.target = next.url.target;
  for (const auto& [name, values] : definition.header()) {
    const auto known = folded(name);
    if (known == "host" && next.own_host && values.values_size() > 0 && !values.values(0).empty())
      asked.host = values.values(0);
    if (is_framing(known))
      continue;
    for (const auto& value : values.values())
      asked.headers.emplace_back(name, value);
  }
  const auto add_default = [&asked](const char* name, std::string value) {
    if (!has_header(asked, folded(name)))
      asked.headers.emplace_back(name, std::move(value));
  };
  add_default("User-Agent", "Consul Health Check");
  add_default("Accept", "text/plain, text/*, */*");
  if (!next.url.user_info.empty())
    add_default("Authorization", basic_authorization(next.url.user_info));
  asked.headers.emplace_back("Connection", "close");
  if (next.with_body)
    asked.body = definition.body();
  return asked;
}

// Tells the proxy where to; a server is told so by the connection to it.
void address_to_proxy(const target_url& proxy, http_request& asked) {
  asked.target = asked.scheme + "://" + asked.host + asked.target;
  if (!proxy.user_info.empty())
    asked.headers.emplace_back("Proxy-Authorization", basic_authorization(proxy.user_info));
}

// Go's client unpacks what it asked for itself, never what the definition asks for.
bool ask_for_gzip(http_request& asked) {
  if (asked.method == "HEAD" || has_header(asked, "accept-encoding") || has_header(asked, "range"))
    return false;
  asked.headers.emplace_back("Accept-Encoding", "gzip");
  return true;
}

// Until the end, the bound, the deadline or an error: what has come by then is the output.
asio::awaitable<answer> exchange(std::shared_ptr<probe_run> run,
                                 std::shared_ptr<byte_stream> stream, http_call& call,
                                 response_body body, bool may_be_packed) {
  bool is_first = true;
  co_await carry(std::move(run), std::move(stream), call, [&](http_response& response) {
    if (response.code == 0)
      return false;
    if (std::exchange(is_first, false) && may_be_packed &&
        folded(response.header("content-encoding")) == "gzip")
      body.unpack();
    return !body.append(std::exchange(response.body, {}));
  });
  const auto& response = call.response();
  answer got;
  got.code = response.code;
  got.status = response.status;
  got.location = response.header("location");
  got.body = body.text();
  got.body_start = body.start();
  got.body_error = body.is_corrupt() ? "invalid gzip data" : response.error;
  if (response.code == 0)
    got.error = response.error;
  co_return got;
}

// One hop: connect, ask, read.
asio::awaitable<answer> ask(std::shared_ptr<probe_run> run,
                            std::shared_ptr<const CheckDefinition> definition, const hop& next) {
  answer got;
  auto proxy = choose_proxy(run->environment().proxies(), next.url);
  if (!proxy) {
    got.error = proxy.error().detail;
    co_return got;
  }
  tls_options tls;
  tls.verify = !definition->tls_skip_verify();
  tls.server_name =
      definition->tls_server_name().empty() ? next.url.host : definition->tls_server_name();
  tls.protocols = {"h2", "http/1.1"};
  auto connection = co_await connect_http(run, next.url, *proxy, std::move(tls));
  if (!connection.stream) {
    got.error = std::move(connection.error);
    co_return got;
  }
  auto asked = make_request(*definition, next);
  if (*proxy && forwards_requests(**proxy, next.url))
    address_to_proxy(**proxy, asked);
  const bool may_be_packed = ask_for_gzip(asked);
  response_body body(
      static_cast<std::size_t>(definition->output_max_size()),
      definition->expected_body_pattern().empty() ? 0 : http_expectations::body_bytes_max);
  if (connection.is_http2) {
    http2_call call(asked);
    co_return co_await exchange(run, connection.stream, call, std::move(body), may_be_packed);
  }
  http1_call call(asked);
  co_return co_await exchange(run, connection.stream, call, std::move(body), may_be_packed);
}

bool is_redirect(int code) {
  return code == 301 || code == 302 || code == 303 || code == 307 || code == 308;
}

// Changes `next` to where the redirect leads, or returns why it is not followed. The rest of the
// location is not shown: it may hold a secret, or differ with every run.
std::string follow(const answer& got, int redirects, hop& next) {
  if (got.location.empty())
    return "it has no Location header";
  if (redirects >= limits::http_check_redirects_max)
    return fmt::format("stopped after {} redirects", redirects);
  auto to = resolve_location(next.url, got.location);
  if (!to)
    return "its Location is not a valid HTTP URL";
  if (!may_follow(next.url, *to))
    return to->host == next.url.host ? std::string("it leads from HTTPS to HTTP")
                                     : "it leads to another host, " + to->host;
  next.own_host = next.own_host && got.location.find("://") == std::string::npos;
  next.url = std::move(*to);
  if (got.code < 307 && next.method != "GET" && next.method != "HEAD") {
    next.method = "GET";
    next.with_body = false;
  }
  return {};
}

check_result judge(const std::string& method, const std::string& url, const answer& got,
                   const http_expectations& expected, const std::string& not_followed) {
  const auto verdict = expected.evaluate(got.code, got.body_start, got.body_error);
  std::string status = got.status;
  if (!verdict.reason.empty())
    status += " (" + verdict.reason + ")";
  if (!not_followed.empty())
    status += " (redirect not followed: " + not_followed + ")";
  return {verdict.status, fmt::format("HTTP {} {}: {} Output: {}", method, url, status, got.body)};
}

// Go's url.Error: `Get "http://x/": why`.
check_result failed(const std::string& method, const std::string& url, const std::string& why) {
  std::string operation = folded(method);
  operation.front() =
      static_cast<char>(std::toupper(static_cast<unsigned char>(operation.front())));
  return {check_status::critical, fmt::format("{} \"{}\": {}", operation, url, why)};
}

asio::awaitable<check_result> look_by_http(std::shared_ptr<probe_run> run,
                                           std::shared_ptr<const CheckDefinition> definition) {
  const std::string method = definition->method().empty() ? "GET" : definition->method();
  const std::string shown = without_password(definition->http());
  if (!is_token(method))
    co_return critical(fmt::format("net/http: invalid method \"{}\"", method));
  const auto url = parse_target_url(definition->http());
  if (!url)
    co_return failed(method, shown, url.error().detail);
  if (auto why = refused_header(*definition); !why.empty())
    co_return failed(method, shown, why);
  const auto expected = http_expectations::parse(*definition);
  if (!expected)
    co_return critical(expected.error().detail);

  hop next{*url, method};
  for (int redirects = 0;; ++redirects) {
    answer got = co_await ask(run, definition, next);
    std::string not_followed;
    if (is_redirect(got.code) && !definition->disable_redirects() &&
        !expected->lists_status(got.code)) {
      not_followed = follow(got, redirects, next);
      if (not_followed.empty())
        continue;
    }
    if (!got.body_error.empty() && run->timed_out())
      got.body_error = "timeout";
    if (got.error.empty())
      co_return judge(method, shown, got, *expected, not_followed);
    if (run->timed_out())
      co_return failed(
          method, shown,
          "context deadline exceeded (Client.Timeout exceeded while awaiting headers)");
    co_return failed(method, shown, got.error);
  }
}

}  // namespace

http_probe::http_probe(const CheckDefinition& definition, probe_environment& environment)
    : network_probe(look_by_http, definition, environment) {}

}  // namespace troupe::actors
