#include "deploy/agent/kubernetes_sync/objects.hpp"

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "actors/agent/registry/service_validation.hpp"
#include "actors/system/http_text.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent::kubernetes_sync {

using gateway::cli::object_at;
using gateway::cli::objects_in;
using gateway::cli::text_at;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr std::string_view annotation_prefix = "consul.hashicorp.com/service-";
constexpr const char* pod_meta = "external-k8s-ref-name";
constexpr const char* node_meta = "external-k8s-node-name";
constexpr const char* zone_meta = "external-k8s-topology-zone";

failure invalid_annotation(std::string_view name, std::string_view why) {
  return {errc::bad_request, fmt::format("{}{}: {}", annotation_prefix, name, why)};
}

// Zero: not a number from 1 to 65535.
std::int32_t positive_uint16(std::string_view text) {
  std::uint16_t number = 0;
  const auto* end = std::to_address(text.end());
  return std::from_chars(text.data(), end, number).ptr == end ? number : 0;
}

void add_tags(std::string_view list, messages::NodeService& to) {
  std::vector<std::string> tags(1);
  for (const char each : list) {
    if (each != ',')
      tags.back() += each;
    else if (tags.back().ends_with('\\'))
      tags.back().back() = ',';
    else
      tags.emplace_back();
  }
  for (const auto& each : tags) {
    if (const auto tag = actors::trimmed(each); !tag.empty())
      to.add_tags(std::string(tag));
  }
}

result<void> apply_annotation(std::string_view name, const std::string& value,
                              const std::vector<boost::json::object>& ports, service_template& to) {
  constexpr std::size_t tags_bytes_max = 2000;
  constexpr std::string_view meta_prefix = "meta-";
  const std::string word(actors::trimmed(value));
  const auto number = positive_uint16(word);
  if (name == "name") {
    to.shared.set_service(word);
  } else if (name == "port" && number != 0) {
    to.shared.set_port(number);
    to.port_name.reset();
  } else if (name == "port" && !word.empty()) {
    if (std::ranges::none_of(ports,
                             [&](const auto& port) { return text_at(port, "name") == word; }))
      return invalid_annotation(name, "neither a port number nor the name of one of its ports");
    to.port_name = word;
  } else if (name == "weight" && !word.empty()) {
    if (number == 0)
      return invalid_annotation(name, "not a number from 1 to 65535");
    to.shared.mutable_weights()->set_passing(number);
  } else if (name == "tags") {
    if (word.size() > tags_bytes_max)
      return invalid_annotation(name, fmt::format("longer than {} bytes", tags_bytes_max));
    add_tags(word, to.shared);
  } else if (name.starts_with(meta_prefix)) {
    (*to.shared.mutable_meta())[std::string(name.substr(meta_prefix.size()))] = value;
    if (!actors::validate_service_meta(to.shared.meta()))  // its error would log the value
      return invalid_annotation(
          name, "over a limit, or its key has more than letters, digits, '-' and '_'");
  } else if (name != "sync" && name != "port" && name != "weight") {
    to.warnings.push_back(invalid_annotation(name, "unknown, and ignored").detail);
  }
  return {};
}

result<bool> is_selected(const boost::json::object& annotations, const std::string& space,
                         const service_selection& selection) {
  const auto matches = [&](const std::string& each) { return each == space || each == "*"; };
  if (std::ranges::any_of(selection.denied_namespaces, matches) ||
      (!selection.allowed_namespaces.empty() &&
       std::ranges::none_of(selection.allowed_namespaces, matches)))
    return false;
  const auto text = text_at(annotations, std::string(annotation_prefix) + "sync");
  if (text.empty())
    return selection.syncs_by_default;
  if (const auto wanted = messages::parse_go_bool(actors::trimmed(text)))
    return *wanted;
  return invalid_annotation("sync", "neither true nor false");
}

// Kubernetes defines an absent `ready` or `serving` as true. With publishNotReadyAddresses, only
// `serving` follows the pod.
endpoint_condition condition_of(const boost::json::object& conditions) {
  if (gateway::cli::bool_at(conditions, "terminating"))
    return endpoint_condition::terminating;
  const auto holds = [&](const char* name) {
    return !conditions.contains(name) || gateway::cli::bool_at(conditions, name);
  };
  return holds("ready") && holds("serving") ? endpoint_condition::ready
                                            : endpoint_condition::not_ready;
}

std::map<std::string, std::int32_t> ports_of(const boost::json::object& owner) {
  std::map<std::string, std::int32_t> ports;
  for (const auto& port : objects_in(owner, "ports"))
    ports[text_at(port, "name")] = positive_uint16(gateway::cli::number_at(port, "port"));
  return ports;
}

// Empty if it does not fit an instance's metadata.
std::string meta_value(const boost::json::object& object, std::string_view name) {
  const auto text = text_at(object, name);
  return text.size() > messages::limits::meta_value_bytes_max ? "" : text;
}

}  // namespace

std::string object_key(const boost::json::object& object) {
  const auto metadata = object_at(object, "metadata");
  return text_at(metadata, "namespace") + ":" + text_at(metadata, "name");
}

// "consul" is the servers' own service.
bool is_valid_service_name(const std::string& name) {
  constexpr std::size_t name_bytes_max = 255;
  return !name.empty() && name.size() <= name_bytes_max && messages::folded(name) != "consul" &&
         std::ranges::all_of(name, [](char each) {
           return messages::is_alphanumeric(each) || each == '-' || each == '_' || each == '.';
         });
}

result<std::optional<service_template>> parse_service(const boost::json::object& service,
                                                      const service_selection& selection) {
  const auto metadata = object_at(service, "metadata");
  const auto annotations = object_at(metadata, "annotations");
  const auto space = text_at(metadata, "namespace");
  const auto selected = is_selected(annotations, space, selection);
  if (!selected)
    return selected.error();
  if (!*selected)
    return std::optional<service_template>();
  service_template made;
  made.shared.set_service(selection.prefix + text_at(metadata, "name") +
                          (selection.adds_namespace_suffix ? "-" + space : ""));
  made.shared.add_tags("k8s");
  made.shared.mutable_weights()->set_passing(1);
  made.shared.mutable_weights()->set_warning(1);
  if (!selection.region.empty())
    made.shared.mutable_locality()->set_region(selection.region);
  const auto spec = object_at(service, "spec");
  const auto families = gateway::cli::strings_in(spec, "ipFamilies");
  made.prefers_ipv6 = !families.empty() && families.front() == "IPv6";
  const auto ports = objects_in(spec, "ports");
  if (!ports.empty())
    made.port_name = text_at(ports.front(), "name");
  for (const auto& each : annotations) {
    const std::string key(each.key());
    if (!key.starts_with(annotation_prefix))
      continue;
    const auto name = key.substr(annotation_prefix.size());
    if (auto applied = apply_annotation(name, text_at(annotations, key), ports, made); !applied)
      return applied.error();
  }
  if (!is_valid_service_name(made.shared.service()))
    return invalid_annotation("name", "the service name is invalid or reserved");
  if (made.shared.service().find('.') != std::string::npos)
    made.warnings.emplace_back("DNS cannot find a service name with a dot");
  auto& meta = *made.shared.mutable_meta();
  meta["external-source"] = "kubernetes";
  meta["external-k8s-ns"] = space;
  auto largest = meta;
  for (const std::string key : {pod_meta, node_meta, zone_meta})
    largest.insert({key, ""});
  if (!actors::validate_service_meta(largest))
    return invalid_annotation("meta-*", "there are too many");
  return std::optional(std::move(made));
}

endpoint_slice parse_slice(const boost::json::object& slice) {
  const auto metadata = object_at(slice, "metadata");
  endpoint_slice made;
  made.service = text_at(metadata, "namespace") + ":" +
                 text_at(object_at(metadata, "labels"), "kubernetes.io/service-name");
  if (const auto type = text_at(slice, "addressType"); type != "IPv4" && type != "IPv6")
    return made;
  const auto ports = ports_of(slice);
  for (const auto& each : objects_in(slice, "endpoints")) {
    // Further addresses are those of the same endpoint.
    const auto addresses = gateway::cli::strings_in(each, "addresses");
    if (addresses.empty())
      continue;
    const slice_endpoint endpoint{.condition = condition_of(object_at(each, "conditions")),
                                  .ports = ports,
                                  .pod = meta_value(object_at(each, "targetRef"), "name"),
                                  .node = meta_value(each, "nodeName"),
                                  .zone = meta_value(each, "zone")};
    auto& known = made.endpoints.try_emplace(addresses.front(), endpoint).first->second;
    if (known.condition < endpoint.condition)
      known = endpoint;
  }
  return made;
}

endpoint_slice parse_external_name(const boost::json::object& service) {
  const auto spec = object_at(service, "spec");
  auto host = text_at(spec, "externalName");
  if (host.ends_with('.'))
    host.pop_back();
  if (text_at(spec, "type") != "ExternalName" || host.empty())
    return {};
  return {object_key(service), {{host, {endpoint_condition::ready, ports_of(spec)}}}};
}

void add_origin(const slice_endpoint& endpoint, messages::NodeService& to) {
  for (const auto& [key, value] : {std::pair{pod_meta, endpoint.pod},
                                   {node_meta, endpoint.node},
                                   {zone_meta, endpoint.zone}}) {
    if (!value.empty())
      (*to.mutable_meta())[key] = value;
  }
  if (!endpoint.zone.empty())
    to.mutable_locality()->set_zone(endpoint.zone);
}

}  // namespace troupe::agent::kubernetes_sync
