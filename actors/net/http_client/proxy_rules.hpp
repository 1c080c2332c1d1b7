// Which proxy a request goes through, as Go's ProxyFromEnvironment decides it. Pure, but for the
// function that reads the environment.
#pragma once

#include <optional>
#include <string>

#include "actors/system/target_url.hpp"
#include "messages/result.hpp"

namespace troupe::actors {

struct proxy_settings {
  std::string http;      // HTTP_PROXY
  std::string https;     // HTTPS_PROXY
  std::string no_proxy;  // NO_PROXY
  // REQUEST_METHOD is set: this is a CGI program, and HTTP_PROXY may be a client's header "Proxy".
  bool in_cgi = false;
};

// Each variable in capitals, or if it is empty in small letters.
proxy_settings proxies_of_environment();

// None: the target is asked itself, as are localhost and loopback addresses always. Fails in Go's
// words where HTTP_PROXY would be used and cannot be trusted.
messages::result<std::optional<target_url>> choose_proxy(const proxy_settings& settings,
                                                         const target_url& target);

}  // namespace troupe::actors
