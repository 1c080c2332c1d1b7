#include "messages/config_entry/kinds/proxy_defaults.hpp"

#include <fmt/format.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

std::string validate_default_protocol(const google::protobuf::Struct& config) {
  const auto found = config.fields().find("protocol");
  if (found == config.fields().end())
    return {};
  if (found->second.kind_case() != google::protobuf::Value::kStringValue)
    return "invalid Config.protocol: must be a string";
  return settings::validate_protocol("Config.protocol", folded(found->second.string_value()));
}

std::string validate_access_logs(const AccessLogs& logs) {
  const auto& type = logs.type();
  if (!type.empty() && type != "stdout" && type != "stderr" && type != "file")
    return "invalid access log type: " + type;
  if (type == "file" && logs.path().empty())
    return "path must be specified when using file type access logs";
  if (type != "file" && !logs.path().empty())
    return "path is only valid for file type access logs";
  if (!logs.json_format().empty() && !logs.text_format().empty())
    return "cannot specify both access log JSONFormat and TextFormat";
  if (!hcl::parse_json(logs.json_format()))
    return "invalid access log json for JSON format";
  return {};
}

}  // namespace

void kind_traits<ProxyDefaults>::normalize(ProxyDefaults& entry) {
  if (entry.name().empty())
    entry.set_name(proxy_defaults_name);
  // Consul reads this key in any case; one spelling spares every reader the search.
  if (!entry.has_config() || entry.config().fields().contains("protocol"))
    return;
  auto& config = *entry.mutable_config()->mutable_fields();
  for (auto setting = config.begin(); setting != config.end(); ++setting) {
    if (folded(setting->first) == "protocol") {
      auto value = std::move(setting->second);
      config.erase(setting);
      config["protocol"] = std::move(value);
      return;
    }
  }
}

std::string kind_traits<ProxyDefaults>::validate(const ProxyDefaults& entry) {
  if (entry.name() != proxy_defaults_name)
    return fmt::format("invalid name ({}), only {} is supported", go_quote(entry.name()),
                       go_quote(proxy_defaults_name));
  return settings::first_error(
      {validate_default_protocol(entry.config()), settings::validate_proxy_settings(entry),
       validate_access_logs(entry.access_logs()),
       settings::validate_one_of("FailoverPolicy.Mode", entry.failover_policy().mode(),
                                 {"sequential", "order-by-locality"}),
       settings::validate_one_of("PrioritizeByLocality.Mode", entry.prioritize_by_locality().mode(),
                                 {"none", "failover"})});
}

std::vector<std::string> kind_traits<ProxyDefaults>::referenced_services(
    const ProxyDefaults& /*entry*/) {
  return {};
}

}  // namespace troupe::messages::config_entries
