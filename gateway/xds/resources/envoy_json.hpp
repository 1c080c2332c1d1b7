// Envoy's JSON, as the escape hatches hold it, converted with the descriptors of Envoy's whole API.
#pragma once

#include <string>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include "messages/result.hpp"

namespace troupe::gateway::xds {

// `json` has an "@type", which must be that of `into`. Fields that the subset lacks are kept as
// unknown fields. Thread-safe; recent conversions are cached.
messages::result<void> parse_envoy_json(const std::string& json, google::protobuf::Message& into);

// For a listener or a cluster, which needs a name.
template <class Resource>
messages::result<Resource> parse_envoy_resource(const std::string& json) {
  Resource resource;
  if (auto parsed = parse_envoy_json(json, resource); !parsed)
    return parsed.error();
  if (resource.name().empty())
    return messages::failure{messages::errc::bad_request, "it has no name"};
  return resource;
}

// Loaded at the first call.
const google::protobuf::DescriptorPool& envoy_descriptors();

}  // namespace troupe::gateway::xds
