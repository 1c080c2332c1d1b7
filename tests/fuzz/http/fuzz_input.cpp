// The first byte selects what the rest is:
//   'q'  a piece size and an HTTP/1 request to the API
//   'r'  a piece size and an HTTP/1 response to a health check
//   '2'  a piece size and an HTTP/2 or gRPC response to a health check
//   'u'  three parts: a check's URL, a Location header and NO_PROXY
#include "tests/fuzz/fuzz_input.hpp"

#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <boost/beast/http/error.hpp>

#include "actors/health_prober/probes/docker_output.hpp"
#include "actors/health_prober/probes/grpc_call.hpp"
#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/health_prober/probes/http2_call.hpp"
#include "actors/health_prober/probes/response_body.hpp"
#include "actors/net/http_client/proxy_rules.hpp"
#include "actors/system/http_text.hpp"
#include "gateway/http/read_options.hpp"
#include "gateway/http/server/request_parser.hpp"
#include "gateway/http/url.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

using messages::ensure;

struct parsed_request {
  gateway::api_request http;
  std::size_t bytes = 0;  // where the next request starts

  auto compared() const {
    return std::tie(bytes, http.method_text, http.target, http.token, http.body);
  }
};

// Drives the parser as a connection does. Unset: malformed or incomplete.
std::optional<parsed_request> read_request(std::string_view input, std::size_t piece_size) {
  constexpr std::size_t body_bytes_max = 256;
  parsed_request request;
  gateway::request_parser parser(request.http, messages::limits::no_limit);
  parser.body_bytes_max(body_bytes_max);
  for (auto arrived = piece_size; !parser.is_done();) {
    const auto unread = input.substr(0, arrived).substr(request.bytes);
    const std::vector<char> buffer(unread.begin(), unread.end());
    boost::system::error_code failed = boost::beast::http::error::need_more;
    const auto token = request.http.token;
    const auto used = buffer.empty() ? 0 : parser.read({buffer.data(), buffer.size()}, failed);
    ensure(!parser.eager() || request.http.token == token);  // a trailer is not a header
    ensure(used <= buffer.size() && request.http.body.size() <= body_bytes_max);
    request.bytes += used;
    parser.eager(parser.is_header_done());
    if (failed == boost::beast::http::error::need_more && arrived < input.size())
      arrived += piece_size;
    else if (failed)
      return std::nullopt;
  }
  return request;
}

void check_request_target(gateway::api_request& http) {
  std::string_view query = http.target;
  if (gateway::percent_decode(take_bytes(query, query.find('?')), false, http.path)) {
    const auto clean = gateway::clean_path(http.path);
    ensure(gateway::is_clean(clean) && gateway::is_clean(http.path) == (clean == http.path));
  }
  take_byte(query);
  if (!gateway::parse_query(query, http.query))
    return;
  std::vector<gateway::query_parameter> again;
  ensure(gateway::parse_query(gateway::encode_query(http.query), again));
  ensure(again.size() == http.query.size());
  const auto token = gateway::token_of(http);
  http.query = again;
  ensure(gateway::token_of(http) == token);
  if (const auto options = gateway::parse_read_options(http))
    ensure((options->consistency() == messages::CONSISTENT) == http.has("consistent"));
}

void check_api_request(std::string_view input, std::size_t piece_size) {
  auto whole = read_request(input, input.size());
  const auto pieces = read_request(input, piece_size);
  ensure(whole.has_value() == pieces.has_value());
  if (!whole)
    return;
  ensure(whole->compared() == pieces->compared());
  check_request_target(whole->http);
}

template <class Call>
actors::http_response read_response(std::string_view input, std::size_t piece_size) {
  Call call(actors::grpc_request("web:80", "/health", ""));
  call.take_output();
  feed_in_pieces(input, piece_size, [&](std::string_view piece) {
    if (!call.response().is_over())
      call.receive(piece);
    call.take_output();
  });
  if (!call.response().is_over())
    call.receive_end();
  ensure(call.response().is_over() && call.response().body.size() <= input.size());
  return call.response();
}

// Reads the body as gzip and as Docker's stream, and returns the output of the latter.
std::string read_check_output(std::string_view body, std::size_t piece_size) {
  constexpr std::size_t kept_max = 16;
  actors::docker_output docker(kept_max);
  actors::response_body gzip(kept_max, kept_max);
  gzip.unpack();
  bool wants_more = true;
  feed_in_pieces(body, piece_size, [&](std::string_view piece) {
    docker.append(piece);
    wants_more = wants_more && gzip.append(piece);
  });
  ensure(gzip.text().size() <= kept_max && gzip.start().size() <= kept_max);
  return docker.text().text();
}

void check_http1_response(std::string_view input, std::size_t piece_size) {
  input = input.substr(0, 4096);  // a longer chunk line is refused only while it is incomplete
  const auto whole = read_response<actors::http1_call>(input, input.size());
  const auto pieces = read_response<actors::http1_call>(input, piece_size);
  ensure(whole.code == pieces.code && whole.headers == pieces.headers &&
         whole.body == pieces.body && whole.error == pieces.error);
  ensure(read_check_output(whole.body, input.size()) == read_check_output(whole.body, piece_size));
}

void check_http2_response(std::string_view input, std::size_t piece_size) {
  const auto response = read_response<actors::http2_call>(input, piece_size);
  if (const auto outcome = actors::grpc_answer(response, response.body); outcome.code == 0)
    ensure(response.body == '\0' + with_length(4, outcome.message));
}

// Nothing in it can end the request line or add a header.
void check_sendable(const actors::target_url& url) {
  ensure(url.target.starts_with('/') && url.target.find(' ') == std::string::npos);
  ensure(!url.host.empty() && !has_control_bytes(url.authority + url.target));
  const auto again = actors::parse_proxy_url(url.scheme + "://" + url.authority + url.target);
  ensure(again ? again->host == url.host && again->port == url.port && again->target == url.target
               : url.authority.starts_with(':'));
}

void check_urls(std::string_view input) {
  const auto text = take_part(input);
  ensure(actors::percent_decoded(actors::percent_encoded(text)) == text);
  const auto shown = actors::parse_target_url(actors::without_password(text));
  const auto url = actors::parse_target_url(text);
  if (!url)
    return;
  check_sendable(*url);
  if (!url->user_info.empty() && !url->user_info.ends_with(':'))
    ensure(shown && shown->user_info.ends_with(":***"));
  if (const auto next = actors::resolve_location(*url, take_part(input)))
    check_sendable(*next);
  const auto proxy = actors::choose_proxy({"plain:1", "tls:1", std::string(input)}, *url);
  ensure(proxy && (!*proxy || (*proxy)->host == (url->uses_tls() ? "tls" : "plain")));
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  const auto selector = take_byte(bytes);
  if (selector == 'u')
    return check_urls(bytes);
  const std::size_t piece_size = 1 + take_byte(bytes) % 48;
  if (selector == 'q')
    check_api_request(bytes, piece_size);
  else if (selector == 'r')
    check_http1_response(bytes, piece_size);
  else if (selector == '2')
    check_http2_response(bytes, piece_size);
}

}  // namespace troupe::tests::fuzz
