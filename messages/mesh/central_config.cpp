#include "messages/mesh/central_config.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/message_differencer.h>

#include "messages/config_entry/service_config.pb.h"
#include "messages/json/json_codec.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages {

namespace {

using google::protobuf::Struct;

// The entries that apply to one proxy. A missing entry is an empty one.
class central_entries {
 public:
  central_entries(const ServiceConfigEntries& all, const std::string& service) {
    for (const auto& entry : all.entries()) {
      if (entry.has_proxy_defaults())
        global = &entry.proxy_defaults();
      else if (entry.has_service_defaults())
        by_service_.emplace(folded(entry.service_defaults().name()), &entry.service_defaults());
    }
    own = &of(service);
  }

  const ServiceDefaults& of(const std::string& service) const {
    const auto found = by_service_.find(folded(service));
    return found == by_service_.end() ? ServiceDefaults::default_instance() : *found->second;
  }

  const ProxyDefaults* global = &ProxyDefaults::default_instance();
  const ServiceDefaults* own = nullptr;

 private:
  std::map<std::string, const ServiceDefaults*> by_service_;
};

const std::string& configured_service(const NodeService& service) {
  return service.kind() == "connect-proxy" ? service.proxy().destination_service_name()
                                           : service.service();
}

bool targets_service(const Upstream& upstream) {
  return upstream.destination_type().empty() || upstream.destination_type() == "service";
}

std::string first_set(const std::string& first, const std::string& second) {
  return first.empty() ? second : first;
}

std::string first_set(const std::string& first, const std::string& second,
                      const std::string& third) {
  return first_set(first_set(first, second), third);
}

// -- opaque configuration ----------------------------------------------------

void put_text(Struct& config, const char* key, const std::string& text) {
  if (!text.empty())
    (*config.mutable_fields())[key].set_string_value(text);
}

void put_positive(Struct& config, const char* key, std::int64_t number) {
  if (number > 0)
    (*config.mutable_fields())[key].set_number_value(static_cast<double>(number));
}

void put_message(Struct& config, const char* key, const google::protobuf::Message& message) {
  Struct fields;
  if (from_json(to_json(message), fields))
    *(*config.mutable_fields())[key].mutable_struct_value() = std::move(fields);
}

// Objects are merged key by key.
void add_missing_keys(Struct& config, const Struct& defaults) {
  for (const auto& [key, value] : defaults.fields()) {
    auto& own = (*config.mutable_fields())[key];
    if (own.has_struct_value() && value.has_struct_value())
      add_missing_keys(*own.mutable_struct_value(), value.struct_value());
    else if (own.kind_case() == google::protobuf::Value::KIND_NOT_SET || own.has_null_value())
      own = value;
  }
}

template <class Owner>
void add_default_config(Owner& owner, const Struct& defaults) {
  if (!defaults.fields().empty())
    add_missing_keys(*owner.mutable_config(), defaults);
}

template <class Owner>
void set_gateway_mode(Owner& owner, const std::string& mode) {
  if (owner.mesh_gateway().mode().empty() && !mode.empty())
    owner.mutable_mesh_gateway()->set_mode(mode);
}

// -- the proxy ---------------------------------------------------------------

Struct default_proxy_config(const central_entries& central) {
  const auto& own = *central.own;
  Struct config = central.global->config();
  config.mutable_fields()->erase(hosted_key);
  put_text(config, "protocol", own.protocol());
  put_text(config, "balance_inbound_connections", own.balance_inbound_connections());
  put_positive(config, "max_inbound_connections", own.max_inbound_connections());
  put_positive(config, "local_connect_timeout_ms", own.local_connect_timeout_ms());
  put_positive(config, "local_request_timeout_ms", own.local_request_timeout_ms());
  put_positive(config, "max_request_headers_kb", own.max_request_headers_kb());
  return config;
}

void merge_expose(ServiceProxy& proxy, const central_entries& central) {
  const auto& own = central.own->expose();
  const auto& global = central.global->expose();
  if (own.checks() || global.checks())
    proxy.mutable_expose()->set_checks(true);
  const auto& paths = own.paths().empty() ? global.paths() : own.paths();
  if (proxy.expose().paths().empty() && !paths.empty())
    *proxy.mutable_expose()->mutable_paths() = paths;
}

// MergeFrom() overwrites exactly the fields that are set in its argument.
template <class Settings>
Settings layered(Settings lower, const Settings& higher) {
  lower.MergeFrom(higher);
  return lower;
}

// None displaces another: each may enforce something. A record in the catalog may be merged
// already.
void merge_extensions(ServiceProxy& proxy, const central_entries& central) {
  auto all = central.global->envoy_extensions();
  all.MergeFrom(central.own->envoy_extensions());
  const int central_count = all.size();
  for (const auto& registered : proxy.envoy_extensions()) {
    if (std::none_of(all.begin(), all.begin() + central_count, [&](const auto& each) {
          return google::protobuf::util::MessageDifferencer::Equals(each, registered);
        }))
      *all.Add() = registered;
  }
  *proxy.mutable_envoy_extensions() = std::move(all);
}

void merge_proxy_settings(ServiceProxy& proxy, const central_entries& central) {
  const auto& own = *central.own;
  const auto& global = *central.global;
  add_default_config(proxy, default_proxy_config(central));
  merge_expose(proxy, central);
  set_gateway_mode(proxy, first_set(own.mesh_gateway().mode(), global.mesh_gateway().mode()));
  if (proxy.mode().empty())
    proxy.set_mode(first_set(own.mode(), global.mode()));
  if (proxy.mutual_tls_mode().empty())
    proxy.set_mutual_tls_mode(first_set(own.mutual_tls_mode(), global.mutual_tls_mode()));
  const auto transparent = layered(global.transparent_proxy(), own.transparent_proxy());
  if (transparent.ByteSizeLong() > 0)
    *proxy.mutable_transparent_proxy() = layered(transparent, proxy.transparent_proxy());
  if (global.access_logs().ByteSizeLong() > 0)
    *proxy.mutable_access_logs() = layered(global.access_logs(), proxy.access_logs());
  merge_extensions(proxy, central);
}

// -- upstreams ---------------------------------------------------------------

void put_upstream_settings(Struct& config, const UpstreamSettings& settings) {
  put_text(config, "envoy_listener_json", settings.envoy_listener_json());
  put_text(config, "envoy_cluster_json", settings.envoy_cluster_json());
  put_text(config, "protocol", settings.protocol());
  put_positive(config, "connect_timeout_ms", settings.connect_timeout_ms());
  put_text(config, "balance_outbound_connections", settings.balance_outbound_connections());
  if (settings.has_limits())
    put_message(config, "limits", settings.limits());
  if (settings.has_passive_health_check())
    put_message(config, "passive_health_check", settings.passive_health_check());
}

class upstream_merger {
 public:
  // `registered_mode`: the proxy's mesh gateway mode before the merge.
  upstream_merger(const central_entries& central, const std::string& registered_mode)
      : central_(central),
        defaults_(central.own->upstream_config().defaults()),
        gateway_mode_(first_set(
            registered_mode, defaults_.mesh_gateway().mode(),
            first_set(central.own->mesh_gateway().mode(), central.global->mesh_gateway().mode()))) {
    for (const auto& each : central.own->upstream_config().overrides())
      unregistered_[{folded(each.name()), folded(each.peer())}] = &each;
    overrides_ = unregistered_;
  }

  void merge(Upstream& upstream) {
    const upstream_key key{folded(upstream.destination_name()),
                           folded(upstream.destination_peer())};
    unregistered_.erase(key);
    const auto found = overrides_.find(key);
    const auto& own =
        found == overrides_.end() ? UpstreamSettings::default_instance() : *found->second;
    auto config = config_of(upstream.destination_name(), own);
    // A peer announces the protocols of its own services.
    if (!upstream.destination_peer().empty())
      config.mutable_fields()->erase("protocol");
    add_default_config(upstream, config);
    set_gateway_mode(upstream, first_set(own.mesh_gateway().mode(), gateway_mode_));
  }

  void skip_wildcard() { has_wildcard_ = true; }

  // A transparent proxy registers no upstreams, so their settings travel in upstreams of their own.
  void add_unregistered(ServiceProxy& proxy) const {
    if (!has_wildcard_ &&
        (central_.own->upstream_config().has_defaults() || !gateway_mode_.empty())) {
      Struct config;
      put_upstream_settings(config, defaults_);
      add(proxy, "*", std::move(config), gateway_mode_);
    }
    for (const auto& [key, own] : unregistered_) {
      auto config = config_of(own->name(), *own);
      const auto mode = first_set(own->mesh_gateway().mode(), gateway_mode_);
      if (!config.fields().empty() || !mode.empty())
        add(proxy, own->name(), std::move(config), mode).set_destination_peer(own->peer());
    }
  }

 private:
  using upstream_key = std::pair<std::string, std::string>;  // name and peer, folded

  Struct config_of(const std::string& service, const UpstreamSettings& own) const {
    Struct config;
    const auto& global = central_.global->config().fields();
    if (const auto protocol = global.find("protocol"); protocol != global.end())
      put_text(config, "protocol", folded(protocol->second.string_value()));
    put_text(config, "protocol", central_.of(service).protocol());
    put_upstream_settings(config, defaults_);
    put_upstream_settings(config, own);
    return config;
  }

  static Upstream& add(ServiceProxy& proxy, const std::string& service, Struct config,
                       const std::string& gateway_mode) {
    auto& upstream = *proxy.add_upstreams();
    upstream.set_destination_name(service);
    upstream.set_centrally_configured(true);
    set_gateway_mode(upstream, gateway_mode);
    if (!gateway_mode.empty())
      put_message(config, "mesh_gateway", upstream.mesh_gateway());
    add_default_config(upstream, config);
    return upstream;
  }

  const central_entries& central_;
  const UpstreamSettings& defaults_;
  std::string gateway_mode_;
  bool has_wildcard_ = false;
  std::map<upstream_key, const UpstreamSettings*> overrides_;
  std::map<upstream_key, const UpstreamSettings*> unregistered_;
};

}  // namespace

bool is_proxy_or_gateway(const std::string& kind) {
  return kind == "connect-proxy" || kind == "mesh-gateway" || kind == "terminating-gateway" ||
         kind == "ingress-gateway" || kind == "api-gateway";
}

bool is_hosted(const NodeService& service) {
  const auto& config = service.proxy().config().fields();
  const auto found = config.find(hosted_key);
  return found != config.end() && found->second.bool_value();
}

ServiceConfigQuery central_config_query(const NodeService& service) {
  ServiceConfigQuery query;
  query.set_service(configured_service(service));
  std::set<std::string> upstreams;
  for (const auto& upstream : service.proxy().upstreams()) {
    if (targets_service(upstream) && !upstream.destination_name().empty())
      upstreams.insert(upstream.destination_name());
  }
  query.mutable_upstreams()->Assign(upstreams.begin(), upstreams.end());
  return query;
}

NodeService merge_central_config(NodeService service, const ServiceConfigEntries& central) {
  if (!is_proxy_or_gateway(service.kind()))
    return service;
  const central_entries entries(central, configured_service(service));
  auto& proxy = *service.mutable_proxy();
  upstream_merger upstreams(entries, proxy.mesh_gateway().mode());
  merge_proxy_settings(proxy, entries);
  for (auto& upstream : *proxy.mutable_upstreams()) {
    if (!targets_service(upstream))
      continue;
    // From an earlier merge, whose record is in the catalog.
    if (upstream.centrally_configured() && upstream.destination_name() == "*")
      upstreams.skip_wildcard();
    else
      upstreams.merge(upstream);
  }
  if (proxy.mode() == "transparent")
    upstreams.add_unregistered(proxy);
  return service;
}

Upstream gateway_upstream(const UpstreamConfiguration& central, const std::string& service,
                          const std::string& peer) {
  const auto* limits = &central.defaults().limits();
  const auto* check = &central.defaults().passive_health_check();
  for (const auto& each : central.overrides()) {
    if (folded(each.name()) != folded(service) || folded(each.peer()) != folded(peer))
      continue;
    limits = each.has_limits() ? &each.limits() : limits;
    check = each.has_passive_health_check() ? &each.passive_health_check() : check;
  }
  // 0 is the default, as in an ingress-gateway entry.
  Struct counts;
  const auto put_count = [&counts](const char* key, std::int64_t count) {
    put_positive(counts, key, std::min<std::int64_t>(count, INT32_MAX));
  };
  put_count("MaxConnections", limits->max_connections());
  put_count("MaxPendingRequests", limits->max_pending_requests());
  put_count("MaxConcurrentRequests", limits->max_concurrent_requests());
  Upstream upstream;
  upstream.set_destination_name(service);
  if (!counts.fields().empty())
    *(*upstream.mutable_config()->mutable_fields())["limits"].mutable_struct_value() =
        std::move(counts);
  if (check->ByteSizeLong() > 0)
    put_message(*upstream.mutable_config(), "passive_health_check", *check);
  return upstream;
}

}  // namespace troupe::messages
