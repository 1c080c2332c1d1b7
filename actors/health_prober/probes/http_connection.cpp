#include "actors/health_prober/probes/http_connection.hpp"

#include <utility>

#include "actors/health_prober/probes/carry.hpp"
#include "actors/health_prober/probes/http1_call.hpp"
#include "actors/health_prober/probes/socks5.hpp"
#include "messages/network/host_port.hpp"
#include "messages/text/base64.hpp"

namespace troupe::actors {

namespace asio = boost::asio;

namespace {

http_connection no_connection(std::string error) {
  return {nullptr, false, std::move(error)};
}

bool is_socks(const target_url& proxy) {
  return proxy.scheme.starts_with("socks");
}

// "" or what the proxy said instead.
asio::awaitable<std::string> open_tunnel(std::shared_ptr<probe_run> run,
                                         std::shared_ptr<byte_stream> stream, target_url proxy,
                                         host_and_port target) {
  http_request request;
  request.method = "CONNECT";
  request.target = messages::host_port(target.host, target.port);
  request.host = request.target;
  if (!proxy.user_info.empty())
    request.headers.emplace_back("Proxy-Authorization", basic_authorization(proxy.user_info));
  http1_call call(request);
  co_await carry(std::move(run), std::move(stream), call,
                 [](const http_response& response) { return response.code != 0; });
  const auto& response = call.response();
  if (response.code == 200)
    co_return "";
  if (response.code == 0)
    co_return response.error;
  const auto reason = response.status.find(' ');
  co_return reason == std::string::npos ? "unknown status code"
                                        : response.status.substr(reason + 1);
}

}  // namespace

bool forwards_requests(const target_url& proxy, const target_url& url) {
  return !is_socks(proxy) && !url.uses_tls();
}

std::string basic_authorization(const std::string& user_info) {
  std::string text = "Basic ";
  messages::append_base64(text, user_info);
  return text;
}

asio::awaitable<http_connection> connect_http(std::shared_ptr<probe_run> run, target_url url,
                                              std::optional<target_url> proxy, tls_options tls) {
  const host_and_port target{url.host, url.port};
  const host_and_port first = proxy ? host_and_port{proxy->host, proxy->port} : target;
  std::string error = co_await run->dial(first);
  if (!error.empty())
    co_return no_connection((proxy ? "proxyconnect tcp: " : "") + error);
  http_connection made;
  made.stream = std::make_shared<layered_stream<asio::ip::tcp::socket&>>(run->socket());
  const bool is_secured = proxy && proxy->uses_tls();
  if (is_secured) {
    tls_options own;
    own.verify = tls.verify;
    own.server_name = proxy->host;
    auto session = co_await start_tls(run, std::move(own));
    if (!session.stream)
      co_return no_connection("proxyconnect tcp: " + session.error);
    made.stream = std::move(session.stream);
  }
  if (proxy && !forwards_requests(*proxy, url)) {
    if (is_socks(*proxy))
      error = co_await greet_socks5(made.stream, proxy->user_info, target);
    else
      error = co_await open_tunnel(run, made.stream, *proxy, target);
    if (!error.empty())
      co_return no_connection(std::move(error));
  }
  if (!url.uses_tls())
    co_return made;
  tls_session session;
  if (is_secured)
    session = co_await start_tls_inside(run, made.stream, std::move(tls));
  else
    session = co_await start_tls(run, std::move(tls));
  if (session.error == "tls: first record does not look like a TLS handshake")
    session.error = "http: server gave HTTP response to HTTPS client";
  made.stream = std::move(session.stream);
  made.is_http2 = session.protocol == "h2";
  made.error = std::move(session.error);
  co_return made;
}

}  // namespace troupe::actors
