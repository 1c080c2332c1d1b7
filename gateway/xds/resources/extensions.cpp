#include "gateway/xds/resources/extensions.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "actors/rpc/results/digest.hpp"
#include "gateway/xds/resources/authz_filter.hpp"
#include "gateway/xds/resources/envoy_json.hpp"
#include "gateway/xds/resources/filter_list.hpp"
#include "gateway/xds/resources/listeners.hpp"
#include "gateway/xds/resources/lua_filter.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "messages/envoy/tcp_proxy.pb.h"
#include "messages/extensions/authz_rules.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/hex.hpp"

namespace troupe::gateway::xds {

namespace {

using google::protobuf::RepeatedPtrField;
using listener_side = m::extensions::side;

// An ECDS filter has the name of its resource, so Envoy's usual name is compared with the type.
template <class Filter>
bool has_filter_name(const Filter& filter, const std::string& name) {
  constexpr std::string_view vendor = "envoy.";
  const auto& types = filter.config_discovery().type_urls();
  const auto& type = types.empty() ? filter.typed_config().type_url() : types[0];
  return filter.name() == name ||
         (name.starts_with(vendor) && !filter.name().starts_with("jwt.challenge") &&
          type.starts_with("type.googleapis.com/envoy.extensions." + name.substr(vendor.size()) +
                           ".v3."));
}

// Never behind the last filter, which ends the chain.
template <class Filter>
int insert_position(const m::AuthzArguments::InsertOptions& wanted,
                    const RepeatedPtrField<Filter>& filters, resource_set& out) {
  const auto& location = wanted.location();
  const int last = std::max(filters.size() - 1, 0);
  if (location == "First")
    return 0;
  if (location == "BeforeLast" || wanted.filter_name().empty())
    return last;
  for (int i = 0; i < filters.size(); ++i) {
    const int at = location.ends_with("LastMatch") ? last - i : i;
    if (has_filter_name(filters[at], wanted.filter_name()))
      return std::min(location.starts_with("After") ? at + 1 : at, last);
  }
  out.warn("ext-authz runs last where there is no filter " + m::go_quote(wanted.filter_name()));
  return last;
}

// Envoy checks a connection at its first byte. A client that sends none must not hear the server.
void connect_after_check(listener_v3::Filter& last) {
  namespace tcp_v3 = envoy::extensions::filters::network::tcp_proxy::v3;
  constexpr std::uint32_t early_bytes = 16384;
  tcp_v3::TcpProxy proxy;
  if (!last.typed_config().UnpackTo(&proxy))
    return;
  proxy.set_upstream_connect_mode(tcp_v3::ON_DOWNSTREAM_DATA);
  proxy.mutable_max_early_data_bytes()->set_value(early_bytes);
  pack(proxy, *last.mutable_typed_config());
}

// The extensions for one side of a proxy.
class extension_filters {
 public:
  extension_filters(const m::ProxyConfig& config, listener_side side, resource_set& out)
      : config_(config), is_inbound_(side == listener_side::inbound), out_(out) {}

  m::result<void> add(m::extensions::extension wanted, const m::EnvoyExtension& written) {
    const bool is_lua = wanted.name == m::extensions::lua_name;
    auto cluster = is_lua ? authz_cluster() : add_authz_cluster(config_, wanted.authz, out_);
    if (!cluster)
      return cluster.error();
    all_.push_back(
        {std::move(wanted), actors::sha256_digest_of(serialized(written)), *std::move(cluster)});
    return {};
  }

  // A draining listener runs whatever its filters' names now stand for. So a name covers the
  // position and all the other extensions of its kind: it gets new content only by an edit of that
  // one extension, which thus reaches open connections. Any other change takes new names, and
  // leaves the old ones as they were.
  void assign_names() {
    std::map<std::string, std::vector<named_filter*>> by_kind;
    for (auto& each : all_)
      by_kind[each.wanted.name == m::extensions::lua_name ? "lua" : "ext-authz"].push_back(&each);
    for (const auto& [kind, filters] : by_kind) {
      std::vector<std::string> following(filters.size() + 1);
      std::map<std::string, int> copies;
      for (auto at = filters.size(); at-- > 0;) {
        following[at] = actors::sha256_digest_of(filters[at]->digest + following[at + 1]);
        ++copies[filters[at]->digest];
      }
      std::string preceding;
      for (std::size_t at = 0; at < filters.size(); ++at) {
        auto& each = *filters[at];
        each.name = fmt::format("{}{}.{}.{}", envoy_extension_prefix,
                                is_inbound_ ? "inbound" : "outbound", kind, at);
        // Two edits could replace both copies of a guard that is configured throughout.
        const auto others =
            preceding + (copies[each.digest] > 1 ? each.digest : "") + following[at + 1];
        if (!others.empty())
          each.name += "." + m::to_hex(actors::sha256_digest_of(others).substr(0, 8));
        preceding = actors::sha256_digest_of(preceding.append(each.digest));
      }
    }
  }

  void apply_to(listener_v3::Listener& listener) {
    if (all_.empty())
      return;
    for (auto& chain : *listener.mutable_filter_chains())
      apply_to(chain, listener.name());
    if (listener.has_default_filter_chain())
      apply_to(*listener.mutable_default_filter_chain(), listener.name());
  }

 private:
  struct named_filter {
    m::extensions::extension wanted;
    std::string digest;  // as written
    authz_cluster cluster;
    std::string name = {};
  };

  void apply_to(listener_v3::FilterChain& chain, const std::string& listener) {
    if (chain.filters().empty())
      return;
    http_manager manager;
    if (!chain.filters().rbegin()->typed_config().UnpackTo(&manager))
      return add_network_filters(chain, listener);
    add_http_filters(*manager.mutable_http_filters());
    // An upgrade with filters of its own does not pass http_filters.
    for (auto& upgrade : *manager.mutable_upgrade_configs()) {
      if (!upgrade.filters().empty())
        add_http_filters(*upgrade.mutable_filters());
    }
    pack(manager, *chain.mutable_filters()->rbegin()->mutable_typed_config());
  }

  template <class Filters>
  void add_http_filters(Filters& filters) {
    for (const auto& each : all_) {
      const auto& wanted = each.wanted;
      if (wanted.name == m::extensions::authz_name) {
        insert(each, each.name, http_authz_filter(wanted.authz.config(), each.cluster.name),
               filters);
        continue;
      }
      auto& source = insert(each, each.name, lua_filter(wanted), filters);
      if (!wanted.is_guard)
        pack(lua_settings(), *source.mutable_default_config());
    }
    if (is_inbound_ && config_.service().kind() == "connect-proxy")
      pack(caller_metadata_filter(),
           *insert_filter("extension.caller", 0, filters).mutable_typed_config());
  }

  void add_network_filters(listener_v3::FilterChain& chain, const std::string& listener) {
    for (const auto& each : all_) {
      const auto& settings = each.wanted.authz.config();
      if (settings.has_grpc_service()) {
        insert(each, each.name + ".tcp", network_authz_filter(settings, each.cluster.name),
               *chain.mutable_filters());
        connect_after_check(*chain.mutable_filters()->rbegin());
        continue;
      }
      const bool closes = each.wanted.is_required || settings.has_http_service();
      out_.warn(fmt::format("listener {}: {} needs an HTTP protocol, so TCP connections {}",
                            m::go_quote(listener),
                            settings.has_http_service() ? "ext-authz with HttpService" : "Lua",
                            closes ? "are closed" : "pass without it"));
      if (closes)
        return chain.clear_filters();
    }
  }

  template <class Filters>
  envoy::config::core::v3::ExtensionConfigSource& insert(const named_filter& each,
                                                         const std::string& name,
                                                         const google::protobuf::Message& settings,
                                                         Filters& filters) {
    const resource_set::placeholder_scope scope(out_, each.cluster.is_unknown);
    const int position = insert_position(each.wanted.authz.insert_options(), filters, out_);
    return *insert_filter(name, position, filters).mutable_config_discovery() =
               discover_filter(name, settings, out_);
  }

  const m::ProxyConfig& config_;
  bool is_inbound_;
  resource_set& out_;
  std::vector<named_filter> all_;
};

bool is_generated_inbound(const listener_v3::Listener& listener, std::string_view prefix) {
  return listener.traffic_direction() == envoy::config::core::v3::INBOUND &&
         listener.name().starts_with(prefix);
}

bool takes_callers(const m::NodeService& proxy, const listener_v3::Listener& listener) {
  if (proxy.kind() != "connect-proxy")
    return true;
  const auto& json = opaque_config(proxy.proxy().config()).text("envoy_public_listener_json");
  if (json.empty())
    return is_generated_inbound(listener, "public_listener:");
  const auto custom = parse_envoy_resource<listener_v3::Listener>(json);
  return custom && custom->name() == listener.name();
}

// Empty: it is applied.
std::string reason_to_skip(const m::NodeService& proxy, const m::extensions::extension& wanted) {
  if (!wanted.defect.empty())
    return wanted.defect;
  if (!wanted.is_for(proxy.kind()))
    return wanted.name + " has the ProxyType " + wanted.proxy_type;
  // As when it comes from proxy-defaults: each check would cause another.
  if (proxy.kind() == "connect-proxy" &&
      wanted.checks_with(proxy.proxy().destination_service_name()))
    return wanted.name + " does not guard its own authorization service";
  return {};
}

}  // namespace

m::result<void> apply_extensions(const m::ProxyConfig& config, resource_set& out) {
  const auto& proxy = config.service();
  if (proxy.proxy().envoy_extensions().empty())
    return {};
  extension_filters inbound(config, listener_side::inbound, out);
  extension_filters outbound(config, listener_side::outbound, out);
  for (const auto& written : proxy.proxy().envoy_extensions()) {
    auto wanted = m::extensions::read_extension(written);
    if (wanted.is_guard && !wanted.defect.empty() && wanted.is_for(proxy.kind()))
      return m::failure{
          m::errc::failed,
          "a required or protective Envoy extension cannot be applied: " + wanted.defect};
    auto& filters = wanted.listeners == listener_side::inbound ? inbound : outbound;
    if (const auto why = reason_to_skip(proxy, wanted); !why.empty())
      out.warn("an Envoy extension has no effect: " + why);
    else if (auto added = filters.add(std::move(wanted), written); !added)
      return added;
  }
  inbound.assign_names();
  outbound.assign_names();
  for (auto& [name, built] : out.of(resource_type::listener)) {
    listener_v3::Listener listener;
    m::ensure(listener.ParseFromString(built.bytes));
    if (takes_callers(proxy, listener))
      inbound.apply_to(listener);
    else if (!is_generated_inbound(listener, "exposed_path_"))
      outbound.apply_to(listener);
    built.bytes = serialized(listener);
  }
  return {};
}

}  // namespace troupe::gateway::xds
