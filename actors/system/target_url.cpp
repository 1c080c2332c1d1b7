#include "actors/system/target_url.hpp"

#include <algorithm>
#include <cctype>

#include <fmt/core.h>

#include "actors/system/http_text.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

failure bad(std::string why) {
  return {errc::bad_request, std::move(why)};
}

bool is_control(char c) {
  return static_cast<unsigned char>(c) < 0x20 || c == 0x7F;
}

// "host", "host:80", "[::1]".
bool ends_with_port(std::string_view authority) {
  const auto port = messages::cut_port(authority).port;
  return !port || messages::parse_port(*port);
}

// Only what cannot stand in a request line; existing escapes stay.
std::string escape(std::string_view text) {
  return percent_encoded(text, "!#$%&'()*+,/:;=?@[\\]^`{|}");
}

// "": we do not speak it.
std::string_view port_of(std::string_view scheme) {
  if (scheme == "http")
    return "80";
  if (scheme == "https")
    return "443";
  return scheme == "socks5" || scheme == "socks5h" ? "1080" : "";
}

// "user@host:port" into its parts of `url`.
result<void> parse_authority(std::string_view text, target_url& url) {
  if (const auto at = text.rfind('@'); at != std::string_view::npos) {
    url.user_info = percent_decoded(text.substr(0, at));
    if (text.substr(0, at).find(':') == std::string_view::npos)
      url.user_info += ':';
    text.remove_prefix(at + 1);
  }
  url.authority = text;
  const auto parts = messages::cut_port(text);
  auto host = parts.host;
  const auto port = parts.port.value_or("");
  if (!port.empty() && !messages::parse_port(port))
    return bad("invalid port after host");  // not shown: it may be a password's beginning
  if (text.starts_with(':') && host.empty() && !port.empty())
    host = "localhost";  // as in Go, ":80" is a port of this host
  if (host.empty())
    return bad("http: no Host in request URL");
  if (host.find(' ') != std::string_view::npos)
    return bad("invalid character \" \" in host name");
  url.host = folded(host);
  url.port = port.empty() ? port_of(url.scheme) : port;
  return {};
}

// Of any scheme that has a port.
result<target_url> parse_url(std::string_view text) {
  if (std::any_of(text.begin(), text.end(), is_control))
    return bad("net/url: invalid control character in URL");
  const auto colon = text.find("://");
  target_url url;
  url.scheme = folded(colon == std::string_view::npos ? "" : text.substr(0, colon));
  if (port_of(url.scheme).empty())
    return bad(fmt::format("unsupported protocol scheme \"{}\"", url.scheme));
  text.remove_prefix(colon + 3);
  text = text.substr(0, text.find('#'));
  const auto path = text.find_first_of("/?");
  if (auto done = parse_authority(text.substr(0, path), url); !done)
    return done.error();
  const auto rest = path == std::string_view::npos ? std::string_view{} : text.substr(path);
  url.target = (rest.empty() || rest.front() != '/' ? "/" : "") + escape(rest);
  return url;
}

}  // namespace

result<target_url> parse_target_url(std::string_view text) {
  auto url = parse_url(text);
  if (url && url->scheme != "http" && url->scheme != "https")
    return bad(fmt::format("unsupported protocol scheme \"{}\"", url->scheme));
  return url;
}

result<target_url> parse_proxy_url(std::string_view text) {
  auto url = parse_url(text.find("://") == std::string_view::npos ? "http://" + std::string(text)
                                                                  : std::string(text));
  // More likely an unset variable in "$HOST:3128" than a proxy on this host.
  if (url && url->authority.starts_with(':'))
    return bad("http: no Host in request URL");
  return url;
}

std::string without_password(std::string_view url) {
  const auto scheme = url.find("://");
  const auto start = scheme == std::string_view::npos ? 0 : scheme + 3;
  auto authority = url.substr(start, url.find_first_of("/?#", start) - start);
  if (authority.find('@') == std::string_view::npos && !ends_with_port(authority))
    authority = url.substr(start);  // "user:pass/word@host": what stands there is no port
  const auto colon = authority.find(':');
  const auto at = authority.rfind('@');
  if (colon == std::string_view::npos || at == std::string_view::npos || at < colon)
    return std::string(url);
  return std::string(url.substr(0, start + colon + 1)) + "***" +
         std::string(url.substr(start + at));
}

result<target_url> resolve_location(const target_url& base, std::string_view location) {
  if (location.find("://") != std::string_view::npos &&
      location.find("://") < location.find_first_of("/?#"))
    return parse_target_url(location);
  if (location.substr(0, 2) == "//")
    return parse_target_url(base.scheme + ":" + std::string(location));
  if (std::any_of(location.begin(), location.end(), is_control))
    return bad("net/url: invalid control character in URL");
  location = location.substr(0, location.find('#'));
  target_url url = base;
  const std::string_view path = std::string_view(base.target).substr(0, base.target.find('?'));
  if (location.empty())
    return url;
  if (location.front() == '/')
    url.target = escape(location);
  else if (location.front() == '?')
    url.target = std::string(path) + escape(location);
  else
    url.target = std::string(path.substr(0, path.rfind('/') + 1)) + escape(location);
  return url;
}

bool may_follow(const target_url& from, const target_url& to) {
  return from.host == to.host && (to.uses_tls() || !from.uses_tls());
}

result<host_and_port> split_host_port(std::string_view text) {
  const auto [host, port, is_ambiguous] = messages::cut_port(text);
  if (!port)
    return bad(fmt::format("address {}: missing port in address", text));
  if (is_ambiguous)
    return bad(fmt::format("address {}: too many colons in address", text));
  if (!messages::parse_port(*port))
    return bad(fmt::format("address {}: invalid port", text));
  return host_and_port{std::string(host), std::string(*port)};
}

std::uint16_t port_number(const std::string& port) {
  return static_cast<std::uint16_t>(std::stoi(port));
}

}  // namespace troupe::actors
