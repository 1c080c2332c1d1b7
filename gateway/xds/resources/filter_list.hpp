// Adds to the network filters of a chain, or to the HTTP filters of a manager.
#pragma once

#include <algorithm>
#include <string>

#include "gateway/xds/resources/tls.hpp"

namespace troupe::gateway::xds {

template <class Filter>
Filter& insert_filter(const std::string& name, int position,
                      google::protobuf::RepeatedPtrField<Filter>& filters) {
  filters.Add()->set_name(name);
  std::rotate(filters.pointer_begin() + position, filters.pointer_end() - 1, filters.pointer_end());
  return filters[position];
}

// Adds the ECDS resource `name` and returns a reference to it. While it is
// missing and the reference has no default, Envoy closes connections and fails requests.
inline envoy::config::core::v3::ExtensionConfigSource discover_filter(
    const std::string& name, const google::protobuf::Message& settings, resource_set& out) {
  envoy::config::core::v3::TypedExtensionConfig extension;
  extension.set_name(name);
  pack(settings, *extension.mutable_typed_config());
  out.add(resource_type::extension, name, extension);
  envoy::config::core::v3::ExtensionConfigSource source;
  set_ads_source(*source.mutable_config_source());
  source.add_type_urls(extension.typed_config().type_url());
  return source;
}

}  // namespace troupe::gateway::xds
