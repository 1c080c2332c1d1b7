#include "messages/extensions/extension.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "messages/config_entry/kinds/setting_rules.hpp"
#include "messages/extensions/authz_rules.hpp"
#include "messages/extensions/lua_syntax.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/field_names.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::extensions {

namespace {

using config_entries::settings::first_error;
using config_entries::settings::validate_one_of;

// Also of arguments that cannot be decoded. Spellings that disagree give an invalid value.
std::string scope_argument(const EnvoyExtension& written, const std::set<std::string>& keys) {
  std::set<std::string> values;
  for (const auto& [key, value] : written.arguments().fields()) {
    if (keys.contains(hcl::plain(key)))
      values.insert(value.string_value());
  }
  return fmt::format("{}", fmt::join(values, " and "));
}

std::string decode_arguments(const EnvoyExtension& written, google::protobuf::Message& into) {
  const auto parsed = hcl::parse_json(to_json(written.arguments()));
  const auto filled = parsed ? hcl::fill(*parsed, into) : parsed.error();
  return filled ? "" : "Arguments: " + filled.error().detail;
}

std::string read_arguments(const EnvoyExtension& written, extension& into) {
  if (!written.consul_version().empty() || !written.envoy_version().empty())
    return "ConsulVersion and EnvoyVersion are not supported";
  if (into.name == authz_name) {
    const auto why = decode_arguments(written, into.authz);
    return why.empty() ? validate_authz(into.authz) : why;
  }
  LuaArguments lua;
  const auto why = decode_arguments(written, lua);
  into.script = lua.script();
  return first_error({why, lua.listener().empty() ? "Listener is required" : "",
                      lua.script().empty() ? "Script is required" : ""});
}

template <class Check>
std::string first_invalid(const extension_list& all, Check check) {
  for (int i = 0; i < all.size(); ++i) {
    if (const std::string why = check(read_extension(all[i])); !why.empty())
      return fmt::format("invalid EnvoyExtensions[{}]: {}", i, why);
  }
  return {};
}

// Envoy skips an optional script on a TCP listener too.
bool guards(const extension& one, const NodeService& service) {
  return one.is_guard && one.is_for(service.kind()) &&
         (one.is_required || one.name != lua_name || !one.defect.empty() ||
          has_http_protocol(service));
}

std::string guard_defect(const extension& one) {
  if (!one.is_guard || one.defect.empty())
    return {};
  if (one.is_supported())
    return one.defect;
  return one.defect +
         (one.is_required ? ", and it is Required" : ", and it may be meant to deny requests");
}

}  // namespace

std::string mistake_in(const extension& one, const std::string& service) {
  if (!one.is_supported())
    return {};
  if (one.checks_with(service))
    return one.name + ": each check would cause another; to ask the service itself, use Target.URI";
  if (!one.defect.empty() || one.name != lua_name)
    return one.defect;
  const auto why = check_lua_script(one.script);
  return why.empty() ? "" : one.name + ": Script: " + why;
}

bool extension::is_for(const std::string& kind) const {
  return proxy_type == kind || !is_proxy_or_gateway(proxy_type) || (is_required && !defect.empty());
}

bool extension::checks_with(const std::string& service) const {
  return listeners == side::inbound && !service.empty() &&
         folded(authz_target(authz).service().name()) == folded(service);
}

extension read_extension(const EnvoyExtension& written) {
  extension one;
  one.name = written.name();
  one.is_required = written.required();
  one.proxy_type = scope_argument(written, {"proxytype"});
  if (one.proxy_type.empty())
    one.proxy_type = "connect-proxy";
  const auto listener = scope_argument(written, {"listener", "listenertype"});
  if (listener == "outbound" && one.proxy_type == "connect-proxy")
    one.listeners = side::outbound;
  const bool is_code = one.name == lua_name || one.name == "builtin/wasm";
  one.is_guard =
      one.is_required || one.name == authz_name || (is_code && one.listeners == side::inbound);
  if (!one.is_supported()) {
    one.defect = go_quote(one.name) + " is not supported";
    return one;
  }
  const auto why =
      first_error({validate_one_of("ProxyType", one.proxy_type, {"connect-proxy", "api-gateway"}),
                   validate_one_of("ListenerType", listener, {"inbound", "outbound"}),
                   read_arguments(written, one)});
  if (!why.empty())
    one.defect = one.name + ": " + why;
  return one;
}

std::string validate_guards(const extension_list& all) {
  return first_invalid(all, [](const extension& one) {
    return first_error(
        {one.name.empty() ? "Name is required" : "",
         validate_one_of("Name", one.name,
                         {"builtin/aws/lambda", authz_name, lua_name, "builtin/otel-access-logging",
                          "builtin/property-override", "builtin/wasm"}),
         guard_defect(one)});
  });
}

std::string validate_registered(const NodeService& service) {
  const auto& all = service.proxy().envoy_extensions();
  const auto mistake = [&](const extension& one) {
    if (one.proxy_type != service.kind() && (one.is_supported() || one.name == "builtin/wasm"))
      return fmt::format("its ProxyType is {}, but the service's Kind is {}",
                         go_quote(one.proxy_type), go_quote(service.kind()));
    return mistake_in(one, service.proxy().destination_service_name());
  };
  return first_error({validate_guards(all), first_invalid(all, mistake)});
}

bool has_http_protocol(const NodeService& service) {
  return std::ranges::any_of(service.proxy().config().fields(), [](const auto& each) {
    const auto protocol = folded(each.second.string_value());
    return folded(each.first) == "protocol" && !protocol.empty() && protocol != "tcp";
  });
}

std::vector<std::string> extension_refusals(const NodeService& service, side listeners) {
  std::vector<std::string> refusals;
  for (const auto& written : service.proxy().envoy_extensions()) {
    const auto one = read_extension(written);
    if (!guards(one, service))
      continue;
    if (one.is_required)
      refusals.push_back("the required extension " + go_quote(one.name) + " needs Envoy");
    else if (one.listeners == listeners)
      refusals.push_back("the extension " + go_quote(one.name) +
                         " can deny requests and needs Envoy");
  }
  return refusals;
}

void warn_of_skipped(const NodeService& service, std::vector<std::string>& warnings) {
  for (const auto& written : service.proxy().envoy_extensions()) {
    if (const auto one = read_extension(written); !guards(one, service))
      warnings.push_back("the extension " + go_quote(one.name) + " needs Envoy");
  }
}

}  // namespace troupe::messages::extensions
