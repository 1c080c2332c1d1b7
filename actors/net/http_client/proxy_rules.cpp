#include "actors/net/http_client/proxy_rules.hpp"

#include <algorithm>
#include <cstdlib>
#include <string_view>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/network_v4.hpp>
#include <boost/asio/ip/network_v6.hpp>

#include "actors/system/http_text.hpp"

namespace troupe::actors {

namespace {

using messages::errc;
using messages::failure;
using messages::result;
namespace ip = boost::asio::ip;
using boost::system::error_code;

std::string from_environment(const char* capitals, const char* small_letters) {
  for (const auto* name : {capitals, small_letters}) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0')
      return value;
  }
  return "";
}

std::optional<ip::address> parse_address(const std::string& text) {
  error_code error;
  const auto address = ip::make_address(text, error);
  if (error)
    return std::nullopt;
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return ip::make_address_v4(ip::v4_mapped, address.to_v6());
  return address;
}

// "10.0.0.0/8", "fd00::/8"; none: `block` is no such thing.
std::optional<bool> is_in_block(const std::string& block, const std::optional<ip::address>& host) {
  error_code error;
  if (const auto v4 = ip::make_network_v4(block, error); !error) {
    return host && host->is_v4() &&
           ip::network_v4(host->to_v4(), v4.prefix_length()).canonical() == v4.canonical();
  }
  if (const auto v6 = ip::make_network_v6(block, error); !error) {
    return host && host->is_v6() &&
           ip::network_v6(host->to_v6(), v6.prefix_length()).canonical() == v6.canonical();
  }
  return std::nullopt;
}

// One entry of NO_PROXY, in small letters: "*", a block, or an address or domain, perhaps with a
// port. A domain stands for itself and what is below it; with a dot or "*." in front for the latter
// alone.
bool exempts(std::string entry, const target_url& target, const std::optional<ip::address>& host) {
  if (entry == "*")
    return true;
  if (const auto inside = is_in_block(entry, host))
    return *inside;
  if (const auto parts = split_host_port(entry)) {
    if (parts->port != target.port)
      return false;
    entry = parts->host;
  }
  if (const auto address = parse_address(entry))
    return address == host;
  if (entry.starts_with("*."))
    entry.erase(0, 1);
  if (entry.empty() || host)
    return false;
  return entry.front() == '.' ? target.host.ends_with(entry)
                              : target.host == entry || target.host.ends_with("." + entry);
}

bool is_exempt(std::string_view no_proxy, const target_url& target) {
  const auto host = parse_address(target.host);
  if (target.host == "localhost" || (host && host->is_loopback()))
    return true;
  while (!no_proxy.empty()) {
    const auto entry = no_proxy.substr(0, no_proxy.find(','));
    no_proxy.remove_prefix(std::min(entry.size() + 1, no_proxy.size()));
    if (exempts(folded(trimmed(entry)), target, host))
      return true;
  }
  return false;
}

}  // namespace

proxy_settings proxies_of_environment() {
  return {.http = from_environment("HTTP_PROXY", "http_proxy"),
          .https = from_environment("HTTPS_PROXY", "https_proxy"),
          .no_proxy = from_environment("NO_PROXY", "no_proxy"),
          .in_cgi = !from_environment("REQUEST_METHOD", "REQUEST_METHOD").empty()};
}

result<std::optional<target_url>> choose_proxy(const proxy_settings& settings,
                                               const target_url& target) {
  const std::optional<target_url> none;
  const auto& text = target.uses_tls() ? settings.https : settings.http;
  const auto proxy = parse_proxy_url(text);
  if (!proxy)  // as if it were not set
    return none;
  if (!target.uses_tls() && settings.in_cgi) {
    return failure{errc::failed,
                   "refusing to use HTTP_PROXY value in CGI environment; see "
                   "golang.org/s/cgihttpproxy"};
  }
  return is_exempt(settings.no_proxy, target) ? none : std::optional(*proxy);
}

}  // namespace troupe::actors
