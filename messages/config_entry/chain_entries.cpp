#include "messages/config_entry/chain_entries.hpp"

#include "messages/config_entry/kinds/proxy_defaults.hpp"
#include "messages/config_entry/kinds/service_defaults.hpp"
#include "messages/config_entry/kinds/service_resolver.hpp"
#include "messages/config_entry/kinds/service_router.hpp"
#include "messages/config_entry/kinds/service_splitter.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

bool is_http_like(std::string_view protocol) {
  return protocol == "http" || protocol == "http2" || protocol == "grpc";
}

std::string protocol_of(const ProxyDefaults& defaults) {
  const auto& config = defaults.config().fields();
  const auto found = config.find("protocol");
  return found == config.end() ? std::string() : folded(found->second.string_value());
}

const ConfigEntry& chain_entries::find(std::string_view kind, const std::string& name) {
  const auto [slot, is_new] = found_.try_emplace({std::string(kind), folded(name)});
  if (is_new) {
    if (auto entry = find_(kind, name))
      slot->second = *std::move(entry);
  }
  return slot->second;
}

const ServiceRouter* chain_entries::router(const std::string& service) {
  const auto& entry = find(kind_traits<ServiceRouter>::name, service);
  return entry.has_service_router() ? &entry.service_router() : nullptr;
}

const ServiceSplitter* chain_entries::splitter(const std::string& service) {
  const auto& entry = find(kind_traits<ServiceSplitter>::name, service);
  return entry.has_service_splitter() ? &entry.service_splitter() : nullptr;
}

const ServiceResolver& chain_entries::resolver(const std::string& service) {
  return find(kind_traits<ServiceResolver>::name, service).service_resolver();
}

const ServiceDefaults& chain_entries::service_defaults(const std::string& service) {
  return find(kind_traits<ServiceDefaults>::name, service).service_defaults();
}

const ProxyDefaults& chain_entries::proxy_defaults() {
  return find(kind_traits<ProxyDefaults>::name, proxy_defaults_name).proxy_defaults();
}

std::string chain_entries::protocol(const std::string& service) {
  if (const auto& own = service_defaults(service).protocol(); !own.empty())
    return own;
  const auto global = protocol_of(proxy_defaults());
  return global.empty() ? "tcp" : global;
}

}  // namespace troupe::messages::config_entries
