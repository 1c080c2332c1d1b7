// The URL of an HTTP check or of a proxy, taken apart, and what a redirect makes of it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "messages/result.hpp"

namespace troupe::actors {

struct target_url {
  std::string scheme;     // in lower case
  std::string user_info;  // "user:password", decoded, for Basic authentication; empty: none
  std::string host;       // a name or an address without brackets
  std::string port;       // never empty: the scheme's if none was given
  std::string authority;  // as written, for the Host header
  std::string target;     // path and query for the request line; starts with '/'

  bool uses_tls() const { return scheme == "https"; }
};

// Fails with errc::bad_request in Go's words. Bytes that may not stand in a request line are
// refused (control characters) or escaped.
messages::result<target_url> parse_target_url(std::string_view text);

// Of http, https, socks5 or socks5h; without a scheme it is http.
messages::result<target_url> parse_proxy_url(std::string_view text);

// As it may be shown: "http://user:***@host/". For any text, a URL or not.
std::string without_password(std::string_view url);

// Where a Location header leads to, seen from `base`.
messages::result<target_url> resolve_location(const target_url& base, std::string_view location);

// A redirect is followed only to the same host, and never from https to http: whoever answers a
// check must not be able to make the agent ask others in its name.
bool may_follow(const target_url& from, const target_url& to);

struct host_and_port {
  std::string host;
  std::string port;
};

// "host:port", "[address]:port". Fails with Go's words ("address x: missing port in address").
messages::result<host_and_port> split_host_port(std::string_view text);

// Of what split_host_port() or a URL gave: digits, and few enough.
std::uint16_t port_number(const std::string& port);

}  // namespace troupe::actors
