// Validation of settings that several kinds share. Each returns why it is refused; empty: valid.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "messages/catalog/catalog.pb.h"
#include "messages/config_entry/kinds/shared_settings.pb.h"
#include "messages/extensions/extension.hpp"

namespace troupe::messages::config_entries::settings {

// The first that is not empty.
std::string first_error(std::initializer_list<std::string> errors);

// An empty value is valid.
std::string validate_one_of(std::string_view field, const std::string& value,
                            std::initializer_list<std::string_view> choices);
std::string validate_protocol(std::string_view field, const std::string& protocol);
std::string validate_gateway_mode(const MeshGateway& gateway);
std::string validate_expose(const Expose& expose);
std::string validate_transparent_proxy(const TransparentProxy& proxy);
std::string validate_modifiers(std::string_view field, const HeaderModifiers& modifiers);

// Of a route's destination or a split.
template <class Destination>
std::string validate_destination(const Destination& to) {
  if (!to.namespace_().empty() && to.namespace_() != "default")
    return "Setting Namespace requires Consul Enterprise";
  if (!to.partition().empty() && to.partition() != "default")
    return "Setting Partition requires Consul Enterprise";
  return first_error({validate_modifiers("RequestHeaders", to.request_headers()),
                      validate_modifiers("ResponseHeaders", to.response_headers())});
}

// What service-defaults and proxy-defaults both have.
template <class Defaults>
std::string validate_proxy_settings(const Defaults& entry) {
  return first_error(
      {validate_one_of("Mode", entry.mode(), {"direct", "transparent"}),
       validate_one_of("MutualTLSMode", entry.mutual_tls_mode(), {"strict", "permissive"}),
       validate_gateway_mode(entry.mesh_gateway()),
       validate_transparent_proxy(entry.transparent_proxy()), validate_expose(entry.expose()),
       extensions::validate_guards(entry.envoy_extensions())});
}

}  // namespace troupe::messages::config_entries::settings
