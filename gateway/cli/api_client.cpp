#include "gateway/cli/api_client.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "actors/net/http_client/transfer.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"
#include "actors/system/text_file.hpp"
#include "gateway/cli/conversation.hpp"
#include "gateway/cli/environment.hpp"
#include "gateway/cli/response_check.hpp"
#include "gateway/http/exact_name.hpp"
#include "gateway/http/kv/kv_key.hpp"
#include "messages/error_reason.hpp"
#include "messages/version.hpp"

namespace troupe::gateway::cli {

namespace {

using actors::target_url;
using actors::http_client::url_text;
using messages::errc;
using messages::failure;
using messages::result;

constexpr int redirects_max = 10;  // Go's
constexpr const char* token_header = "X-Consul-Token";

std::string method_word(const std::string& method) {
  std::string word = method;
  for (std::size_t i = 1; i < word.size(); ++i)
    word[i] = static_cast<char>(word[i] - 'A' + 'a');
  return word;
}

// Consul's client allows a port in -tls-server-name.
std::string without_port(const std::string& name) {
  const auto split = actors::split_host_port(name);
  return split && !split->host.empty() ? split->host : name;
}

failure unexpected(const http_answer& answer) {
  return {errc::failed,
          fmt::format("Unexpected response code: {} ({})", answer.status, answer.body),
          answer.reason, static_cast<std::uint16_t>(answer.status)};
}

}  // namespace

std::string escape(std::string_view text, bool keep_slash) {
  return actors::percent_encoded(text, keep_slash ? "/" : "");
}

constexpr const char* default_http_address = "127.0.0.1:8500";

void api_client::add_flags(messages::go_flags& flags) {
  http_addr_ = default_http_address;
  flags.heading("HTTP API Options")
      .add(
          "http-addr", &http_addr_,
          "Address of the agent's HTTP API: host:port, an http:// or https:// URL, or unix://path.")
      .add("token", &token_, "ACL token for the request. Default: the agent's default token.")
      .add("token-file", &token_file_, "File that contains the ACL token. Overrides -token.")
      .add("datacenter", &datacenter_,
           "Datacenter to query. Has no effect on commands that act on the agent itself. Default: "
           "the agent's datacenter.")
      .add("stale", &stale_,
           "Allow any server, not only the leader, to serve reads; results may be stale. Has no "
           "effect on writes and locks.")
      .add("ca-file", &ca_file_, "CA certificate file for verifying the agent over HTTPS.")
      .add("ca-path", &ca_path_, "Directory of CA certificates for verifying the agent over HTTPS.")
      .add("client-cert", &client_cert_, "Client certificate file for mutual TLS.")
      .add("client-key", &client_key_, "Private key file for -client-cert.")
      .add("tls-server-name", &tls_server_name_,
           "Server name for SNI and certificate verification. Default: the host of -http-addr.")
      .add("namespace", &namespace_, "Not supported: namespaces are a Consul Enterprise feature.")
      .add("partition", &partition_,
           "Not supported: admin partitions are a Consul Enterprise feature.")
      .variable("CONSUL_HTTP_ADDR", "Default for -http-addr.")
      .variable("CONSUL_HTTP_TOKEN", "Default for -token.")
      .variable("CONSUL_HTTP_TOKEN_FILE", "Default for -token-file.")
      .variable("CONSUL_HTTP_AUTH", "HTTP basic credentials, as user:password.")
      .variable("CONSUL_HTTP_SSL", "If true, use HTTPS for a host:port address.")
      .variable("CONSUL_HTTP_SSL_VERIFY", "If false, skip TLS certificate verification.")
      .variable("CONSUL_CACERT", "Default for -ca-file.")
      .variable("CONSUL_CAPATH", "Default for -ca-path.")
      .variable("CONSUL_CLIENT_CERT", "Default for -client-cert.")
      .variable("CONSUL_CLIENT_KEY", "Default for -client-key.")
      .variable("CONSUL_TLS_SERVER_NAME", "Default for -tls-server-name.");
  // After the declarations, so that help never shows a token as a default.
  http_addr_.clear();  // see parse_address
  token_ = from_environment("CONSUL_HTTP_TOKEN");
  token_file_ = from_environment("CONSUL_HTTP_TOKEN_FILE");
  ca_file_ = from_environment("CONSUL_CACERT");
  ca_path_ = from_environment("CONSUL_CAPATH");
  client_cert_ = from_environment("CONSUL_CLIENT_CERT");
  client_key_ = from_environment("CONSUL_CLIENT_KEY");
  tls_server_name_ = from_environment("CONSUL_TLS_SERVER_NAME");
}

// "127.0.0.1:8500", "http://proxy/consul", "unix:///run/troupe.sock".
api_client::agent_address api_client::parse_address() const {
  constexpr std::string_view unix_scheme = "unix://";
  auto base =
      http_addr_.empty() ? from_environment("CONSUL_HTTP_ADDR", default_http_address) : http_addr_;
  if (base.starts_with(unix_scheme)) {
    const auto path = base.substr(unix_scheme.size());
    return {.base = "http://" + escape(path, false), .unix_path = path};
  }
  if (base.find("://") == std::string::npos) {
    const bool by_tls =
        messages::parse_go_bool(from_environment("CONSUL_HTTP_SSL")).value_or(false);
    base.insert(0, by_tls ? "https://" : "http://");
  }
  while (base.ends_with('/'))
    base.pop_back();
  return {.base = std::move(base), .unix_path = {}};
}

bool api_client::verifies() {
  return messages::parse_go_bool(from_environment("CONSUL_HTTP_SSL_VERIFY")).value_or(true);
}

result<std::shared_ptr<const actors::net::tls_context>> api_client::tls_of_environment() const {
  actors::net::tls_settings settings;
  settings.ca_file = ca_file_;
  settings.ca_path = ca_path_;
  settings.cert_file = client_cert_;
  settings.key_file = client_key_;
  settings.believes_anybody = !verifies();
  return actors::net::tls_context::make(settings, actors::net::tls_side::dials);
}

result<std::string> api_client::token() const {
  if (token_file_.empty())
    return token_;
  auto text = actors::read_text_file(token_file_);
  if (!text)
    return failure{errc::io, "Error loading token file: " + text.error().detail};
  constexpr const char* blanks = " \t\r\n";
  text->erase(text->find_last_not_of(blanks) + 1);
  text->erase(0, text->find_first_not_of(blanks));
  return text;
}

namespace {

// A text in a header stays one: a line's end would begin another header. Longer ones no field
// holds.
result<void> set_header(http_request& what, std::string_view name, std::string_view value) {
  constexpr std::size_t bytes_max = 65'535 - 2;
  const auto is_control = [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; };
  if (value.size() > bytes_max || std::any_of(value.begin(), value.end(), is_control))
    return failure{errc::bad_request,
                   fmt::format("net/http: invalid header field value for \"{}\"", name)};
  what.headers[std::string(name)] = value;
  return {};
}

bool leads_elsewhere(const http_answer& answer) {
  switch (answer.status) {
    case 301:
    case 302:
    case 303:
    case 307:
    case 308:
      return !answer.location.empty();
    default:
      return false;
  }
}

// Makes of a request what Go's client sends after its redirect. Who is asked next gets the secrets
// only if he is on the host that they were meant for.
result<void> redirect(const http_answer& by, target_url& url, http_request& what) {
  const auto next = actors::resolve_location(url, by.location);
  if (!next)
    return next.error();
  if (url.uses_tls() && !next->uses_tls())
    return failure{errc::bad_request, "a redirect from https to http is not followed"};
  if (next->host != url.host) {
    what.headers.erase(token_header);
    what.headers.erase("Authorization");
  }
  const bool asks_again = by.status == 307 || by.status == 308;
  if (!asks_again && what.method != "HEAD") {
    what.method = "GET";
    what.body.clear();
  }
  url = *next;
  what.url = url_text(url);
  return {};
}

}  // namespace

std::string api_client::with_query(const std::string& path, parameters query) const {
  if (!datacenter_.empty())
    query.emplace_back("dc", datacenter_);
  if (stale_)
    query.emplace_back("stale", "");
  if (!namespace_.empty())
    query.emplace_back("ns", namespace_);
  if (!partition_.empty())
    query.emplace_back("partition", partition_);
  std::string target = path;
  for (const auto& [name, value] : query) {
    target += target.find('?') == std::string::npos ? '?' : '&';
    target += escape(name, false) + '=' + escape(value, false);
  }
  return target;
}

result<http_request> api_client::make_request(const std::string& method, const target_url& url,
                                              const std::string& body) const {
  const auto secret = token();
  if (!secret)
    return secret.error();
  http_request what{.method = method, .url = url_text(url), .body = body};
  if (!secret->empty()) {
    if (auto done = set_header(what, token_header, *secret); !done)
      return done.error();
  }
  if (const auto user = from_environment("CONSUL_HTTP_AUTH", url.user_info); !user.empty())
    what.headers["Authorization"] = actors::http_client::basic_credentials(
        user.find(':') == std::string::npos ? user + ':' : user);
  what.headers["User-Agent"] = fmt::format("troupe/{}", messages::troupe_version);
  return what;
}

result<http_answer> api_client::send(const std::string& method, const std::string& path,
                                     parameters query, const std::string& body,
                                     const long_bodies& bodies) const {
  // A key spans segments, and its command decides whether it is exact.
  const bool is_final = path.starts_with(key_path("")) || path.find('?') != std::string::npos;
  const auto target = is_final ? path : target_for_path(method, path);
  if (own_api_)
    return own_api_(with_query(target, std::move(query)), body);
  const auto agent = parse_address();
  auto url = actors::parse_target_url(agent.base + with_query(target, std::move(query)));
  if (!url)
    return url.error();
  auto what = make_request(method, *url, body);
  if (!what)
    return what.error();
  agent_place place{.unix_path = agent.unix_path};
  place.minding = minding_;
  for (int redirects = 0;; ++redirects) {
    if (url->uses_tls() && !place.tls) {
      auto tls = tls_of_environment();
      if (!tls)
        return tls.error();
      place.tls = *std::move(tls);
    }
    place.server_name = tls_server_name_.empty() ? url->host : without_port(tls_server_name_);
    auto answer = converse(place, *what, bodies);
    if (answer && answer->is_filtered && on_filtered_)
      on_filtered_();
    if (answer && !leads_elsewhere(*answer))
      return answer;
    auto done = answer ? redirect(*answer, *url, *what) : answer.error();
    if (done && redirects == redirects_max)
      done = failure{errc::io, fmt::format("stopped after {} redirects", redirects_max)};
    if (!done)
      return failure{
          errc::io,
          fmt::format("{} \"{}\": {}", method_word(method), url_text(*url), done.error().detail),
          messages::error_reason::no_response};
  }
}

result<http_answer> api_client::request(const std::string& method, const std::string& path,
                                        parameters query, const std::string& body) const {
  return send(method, path, std::move(query), body);
}

result<void> api_client::move(const std::string& method, const std::string& path, parameters query,
                              const long_bodies& bodies) const {
  const auto response =
      check_head(method, path, send(method, path, std::move(query), {}, bodies), {200});
  if (!response)
    return response.error();
  if (bodies.show)
    return {};
  const auto parsed = parse_response(method, path, response->body);
  return parsed ? result<void>() : unreadable_response(method, path, parsed.error().detail);
}

result<void> api_client::follow(const std::string& path, parameters query,
                                const show_text& show) const {
  return move("GET", path, std::move(query), {.show = show});
}

result<void> api_client::download(const std::string& path, const show_text& take) const {
  return move("GET", path, {}, {.show = take, .may_break_off = false});
}

result<void> api_client::upload(const std::string& path, const std::string& file,
                                parameters query) const {
  return move("PUT", path, std::move(query), {.sent = file});
}

result<http_answer> api_client::check_head(const std::string& method, const std::string& path,
                                           result<http_answer> response,
                                           const std::vector<int>& accepted) {
  if (!response)
    return response;
  const int status = response->status;
  if (std::ranges::find(accepted, status) == accepted.end())
    return unexpected(*response);
  if (response->is_html)
    return unreadable_response(method, path,
                               fmt::format("the body is HTML, with status {}", status));
  // A proxy's 404 does not mean that there are no keys.
  if (status == 404 && response->index == 0 && path.starts_with(key_path("")))
    return unreadable_response(method, path, "status 404 without X-Consul-Index");
  return response;
}

api_client api_client::quiet() const {
  auto copy = *this;
  copy.on_filtered_ = nullptr;
  return copy;
}

std::string key_path(std::string_view key) {
  // With its slashes, "../x" would be redirected to another endpoint.
  return "/v1/kv/" + escape(key, !climbs_out(key, false));
}

}  // namespace troupe::gateway::cli
