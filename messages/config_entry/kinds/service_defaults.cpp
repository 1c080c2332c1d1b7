#include "messages/config_entry/kinds/service_defaults.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/network/host_name.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/error_list.hpp"

namespace troupe::messages::config_entries {

namespace {

// Consul reports all errors of this kind at once. A bound keeps the response small.
class defaults_errors {
 public:
  void add(std::string why) {
    constexpr std::size_t errors_max = 100;
    if (!why.empty() && all_.size() < errors_max)
      all_.push_back(std::move(why));
  }
  void add_if(bool is_wrong, std::string why) {
    if (is_wrong)
      add(std::move(why));
  }
  std::string text() const { return all_.empty() ? std::string() : error_list(all_); }

 private:
  std::vector<std::string> all_;
};

void normalize_upstream(UpstreamSettings& upstream) {
  upstream.set_protocol(folded(upstream.protocol()));
  upstream.set_connect_timeout_ms(std::max<std::int64_t>(upstream.connect_timeout_ms(), 0));
}

std::string validate_balance(std::string_view field, const std::string& value) {
  if (value.empty() || value == "exact_balance")
    return {};
  return fmt::format("invalid value for {}: {}", field, value);
}

std::string validate_upstream_health_check(const PassiveHealthCheck& check) {
  if (check.interval() < 0)
    return "passive health check interval cannot be negative";
  if (check.enforcing_consecutive_5xx() > 100)
    return "passive health check enforcing_consecutive_5xx must be a percentage between 0 and 100";
  if (check.max_ejection_percent() > 100)
    return "passive health check max_ejection_percent must be a percentage between 0 and 100";
  if (check.base_ejection_time() < 0)
    return "passive health check base_ejection_time cannot be negative";
  return {};
}

std::string validate_upstream_limits(const UpstreamLimits& limits) {
  if (limits.max_connections() < 0)
    return "max connections cannot be negative";
  if (limits.max_pending_requests() < 0)
    return "max pending requests cannot be negative";
  if (limits.max_concurrent_requests() < 0)
    return "max concurrent requests cannot be negative";
  return {};
}

std::string validate_upstream_settings(const UpstreamSettings& upstream) {
  defaults_errors errors;
  errors.add(validate_upstream_health_check(upstream.passive_health_check()));
  errors.add(validate_upstream_limits(upstream.limits()));
  errors.add(
      validate_balance("balance_outbound_connections", upstream.balance_outbound_connections()));
  errors.add(settings::validate_protocol("Protocol", upstream.protocol()));
  errors.add(settings::validate_gateway_mode(upstream.mesh_gateway()));
  return errors.text();
}

void validate_upstream_config(const UpstreamConfiguration& config, defaults_errors& errors) {
  for (const auto& upstream : config.overrides()) {
    const auto& name = upstream.name();
    const auto why = name.empty()  ? "Name is required"
                     : name == "*" ? "Wildcard name is not supported"
                                   : validate_upstream_settings(upstream);
    if (!why.empty())
      errors.add(fmt::format("error in upstream override for {}: {}", name, why));
  }
  const auto& defaults = config.defaults();
  const auto why = !defaults.name().empty()   ? "Name must be empty"
                   : !defaults.peer().empty() ? "Peer must be empty"
                                              : validate_upstream_settings(defaults);
  errors.add_if(!why.empty(), "error in upstream defaults: " + why);
}

void validate_external_destination(const ExternalDestination& destination,
                                   defaults_errors& errors) {
  errors.add_if(destination.addresses().empty(),
                "Destination must contain at least one valid address");
  std::set<std::string_view> seen;
  for (const auto& address : destination.addresses()) {
    if (!seen.insert(address).second)
      errors.add(fmt::format("Duplicate address '{}' is not allowed", address));
    else if (ip_address_bytes(address).empty() && !is_host_name(address))
      errors.add(
          fmt::format("Destination address '{0}' is invalid Could not validate address {0} as an "
                      "IP or Hostname",
                      address));
  }
  errors.add_if(destination.port() < 1 || destination.port() > 65535,
                fmt::format("Invalid Port number {}", destination.port()));
}

}  // namespace

void kind_traits<ServiceDefaults>::normalize(ServiceDefaults& entry) {
  entry.set_protocol(folded(entry.protocol()));
  if (!entry.has_upstream_config())
    return;
  auto& config = *entry.mutable_upstream_config();
  for (auto& upstream : *config.mutable_overrides())
    normalize_upstream(upstream);
  if (config.has_defaults())
    normalize_upstream(*config.mutable_defaults());
}

std::string kind_traits<ServiceDefaults>::validate(const ServiceDefaults& entry) {
  if (entry.name().empty())
    return "Name is required";
  if (entry.name() == "*")
    return "service-defaults name must be the name of a service, and not a wildcard";
  defaults_errors errors;
  errors.add(settings::validate_protocol("Protocol", entry.protocol()));
  errors.add(settings::validate_proxy_settings(entry));
  errors.add(validate_balance("balance_inbound_connections", entry.balance_inbound_connections()));
  for (const auto& [field, value] :
       {std::pair("MaxInboundConnections", entry.max_inbound_connections()),
        std::pair("LocalConnectTimeoutMs", entry.local_connect_timeout_ms()),
        std::pair("LocalRequestTimeoutMs", entry.local_request_timeout_ms())})
    errors.add_if(value < 0, fmt::format("{} cannot be negative", field));
  errors.add_if(entry.rate_limits().instance_level().ByteSizeLong() != 0,
                "RateLimits is not supported: troupe's proxies would not enforce the limits");
  errors.add_if(entry.has_upstream_config() && entry.has_destination(),
                "UpstreamConfig and Destination are mutually exclusive for service defaults");
  validate_upstream_config(entry.upstream_config(), errors);
  if (entry.has_destination())
    validate_external_destination(entry.destination(), errors);
  return errors.text();
}

std::vector<std::string> kind_traits<ServiceDefaults>::referenced_services(
    const ServiceDefaults& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
