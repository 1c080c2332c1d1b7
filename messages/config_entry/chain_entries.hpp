// The config entries that discovery chains are compiled from, each looked up at most once.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "messages/config_entry/config_entry.pb.h"

namespace troupe::messages::config_entries {

using find_entry =
    std::function<std::optional<ConfigEntry>(std::string_view kind, const std::string& name)>;

// Whether routers, splitters and L7 intentions apply to it: http, http2 or grpc.
bool is_http_like(std::string_view protocol);

// Config.protocol in lower case; empty if it is not set.
std::string protocol_of(const ProxyDefaults& defaults);

class chain_entries {
 public:
  explicit chain_entries(find_entry find) : find_(std::move(find)) {}

  // An entry without a definition if there is none. References stay valid as long as this object.
  const ConfigEntry& find(std::string_view kind, const std::string& name);

  // Null if there is none.
  const ServiceRouter* router(const std::string& service);
  const ServiceSplitter* splitter(const std::string& service);
  // An empty message if there is none.
  const ServiceResolver& resolver(const std::string& service);
  const ServiceDefaults& service_defaults(const std::string& service);
  const ProxyDefaults& proxy_defaults();

  // That of its service-defaults, else of proxy-defaults, else tcp.
  std::string protocol(const std::string& service);

 private:
  find_entry find_;
  std::map<std::pair<std::string, std::string>, ConfigEntry> found_;
};

}  // namespace troupe::messages::config_entries
