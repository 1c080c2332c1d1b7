#include "actors/agent/registry/service_validation.hpp"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <set>
#include <utility>

#include "actors/agent/registry/sidecar.hpp"
#include "actors/health_prober/check_validation.hpp"
#include "messages/catalog/service_ports.hpp"
#include "messages/catalog/tag_limit.hpp"
#include "messages/command.pb.h"
#include "messages/config_entry/envoy_defects.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limit_reached.hpp"
#include "messages/limits/catalog.hpp"
#include "messages/mesh/central_config.hpp"
#include "messages/mesh/proxy_modes.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/readable.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::actors {

namespace {

using messages::CheckDefinition;
using messages::errc;
using messages::failure;
using messages::NodeService;
using messages::result;
using messages::ServiceDefinition;
namespace limits = messages::limits;

constexpr int weight_max = 65535;  // DNS SRV weights have 16 bits

failure refused(std::string why) {
  return {errc::bad_request, std::move(why)};
}

bool is_any_address(const std::string& address) {
  return address == "0.0.0.0" || address == "::" || address == "[::]";
}

std::string joined(const std::vector<std::string>& errors) {
  std::string text =
      std::to_string(errors.size()) + (errors.size() == 1 ? " error" : " errors") + " occurred:\n";
  for (const auto& error : errors)
    text += "\t* " + error + "\n";
  return text + "\n";
}

// -- meta ------------------------------------------------------------------

std::string meta_key_problem(const std::string& key) {
  if (key.empty())
    return "Key cannot be blank";
  const bool legal = std::all_of(key.begin(), key.end(), [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  });
  if (!legal)
    return "Key contains invalid characters";
  if (key.size() > limits::meta_key_bytes_max) {
    messages::limit_reached<"meta_key_bytes_max">();
    return "Key is too long (limit: " + std::to_string(limits::meta_key_bytes_max) + " characters)";
  }
  if (key.starts_with("consul-"))
    return "Key prefix 'consul-' is reserved for internal use";
  return {};
}

std::string meta_problem(const std::string& key, const std::string& value) {
  auto why = meta_key_problem(key);
  if (why.empty() && value.size() > limits::meta_value_bytes_max) {
    messages::limit_reached<"meta_value_bytes_max">();
    why = "Value is too long (limit: " + std::to_string(limits::meta_value_bytes_max) +
          " characters)";
  }
  return why;
}

// -- kinds -----------------------------------------------------------------

void validate_upstreams(const messages::ServiceProxy& proxy, std::vector<std::string>& errors) {
  std::set<std::string> listeners;
  for (const auto& upstream : proxy.upstreams()) {
    if (upstream.destination_name().empty())
      errors.emplace_back("upstream destination name cannot be empty");
    if (upstream.local_bind_port() == 0 && upstream.local_bind_socket_path().empty() &&
        proxy.mode() != "transparent")
      errors.push_back("upstream " + upstream.destination_name() +
                       " needs a local bind port or socket path");
    const auto listener =
        upstream.local_bind_socket_path().empty()
            ? upstream.local_bind_address() + ":" + std::to_string(upstream.local_bind_port())
            : upstream.local_bind_socket_path();
    const bool bound =
        upstream.local_bind_port() != 0 || !upstream.local_bind_socket_path().empty();
    if (bound && !listeners.insert(listener).second)
      errors.push_back("upstreams cannot contain duplicates of local bind address " + listener);
  }
}

void validate_connect_proxy(const NodeService& service, std::vector<std::string>& errors) {
  const auto& proxy = service.proxy();
  if (proxy.destination_service_name().empty())
    errors.emplace_back(
        "Proxy.DestinationServiceName must be non-empty for Connect proxy services");
  if (proxy.destination_service_name() == "*")
    errors.emplace_back(
        "Proxy.DestinationServiceName must not be a wildcard for Connect proxy services");
  if (service.port() == 0 && service.socket_path().empty())
    errors.emplace_back("Port or SocketPath must be set for a connect-proxy");
  if (service.connect().native())
    errors.emplace_back("A Proxy cannot also be Connect Native, only typical services");
  validate_upstreams(proxy, errors);
}

std::string kind_problems(const NodeService& service) {
  std::vector<std::string> errors;
  const auto& kind = service.kind();
  if (kind == "connect-proxy")
    validate_connect_proxy(service, errors);
  if ((kind == "mesh-gateway" || kind == "terminating-gateway") && service.port() == 0)
    errors.push_back("Port must be non-zero for a " + kind);
  return errors.empty() ? std::string{} : joined(errors);
}

bool uses_unix_socket(const NodeService& service) {
  const auto& proxy = service.proxy();
  return !service.socket_path().empty() || !proxy.local_service_socket_path().empty() ||
         std::ranges::any_of(proxy.upstreams(), [](const auto& upstream) {
           return !upstream.local_bind_socket_path().empty();
         });
}

result<void> validate_hosting(const NodeService& service, const service_plan_context& context) {
  const auto& config = service.proxy().config().fields();
  const auto hosted = config.find(messages::hosted_key);
  if (hosted != config.end() && !hosted->second.has_bool_value())
    return refused("Proxy.Config.hosted must be true or false");
  if (!messages::is_hosted(service))
    return {};
  if (service.kind() != "connect-proxy" && service.kind() != "mesh-gateway")
    return refused("Hosted is only valid for a SidecarService, a connect-proxy or a mesh-gateway");
  if (!context.hosted_sidecars)
    return refused("This agent does not host proxies: connect.hosted_sidecars is false");
  if (!context.hosted_sidecars_from_api && context.origin == definition_origin::api)
    return refused(
        "This agent hosts only the proxies in its configuration files: "
        "connect.hosted_sidecars_from_api is false");
  if (uses_unix_socket(service))
    return refused(
        "A hosted proxy cannot use Unix socket paths: the agent would open them with its own "
        "privileges");
  return {};
}

// -- the service -----------------------------------------------------------

void add_tagged_address(NodeService& service, const std::string& tag) {
  auto& tagged = *service.mutable_tagged_addresses();
  if (tagged.contains(tag))
    return;
  tagged[tag].set_address(service.address());
  tagged[tag].set_port(service.port());
}

void tag_address(NodeService& service) {
  const auto ip = messages::parse_ip(service.address());
  if (ip.size() == 4) {
    add_tagged_address(service, "lan_ipv4");
    add_tagged_address(service, "wan_ipv4");
  } else if (!ip.empty()) {
    add_tagged_address(service, "lan_ipv6");
    add_tagged_address(service, "wan_ipv6");
  }
}

result<void> validate_weights(const messages::Weights& weights) {
  if (weights.passing() < 1)
    return refused("Invalid Weights: Passing must be greater than 0");
  if (weights.warning() < 0)
    return refused("Invalid Weights: Warning must be greater or equal than 0");
  if (weights.passing() > weight_max || weights.warning() > weight_max)
    return refused("Invalid Weights: DNS Weight must be between 0 and 65535");
  return {};
}

// All checks that a definition names, the single one last as Consul numbers them.
std::vector<CheckDefinition> checks_of(const ServiceDefinition& d) {
  std::vector<CheckDefinition> checks(d.checks().begin(), d.checks().end());
  if (d.has_check() && d.check().ByteSizeLong() > 0)
    checks.push_back(d.check());
  return checks;
}

result<void> validate_service_checks(const std::vector<CheckDefinition>& checks,
                                     const check_rules& rules) {
  for (const auto& check : checks) {
    if (auto valid = rules.validate(check); !valid)
      return valid.error();
    if (!check.status().empty() && !is_status(check.status()))
      return refused("Status for checks must 'passing', 'warning', 'critical'");
  }
  return {};
}

// -- checks ----------------------------------------------------------------

messages::HealthCheck shown_check(const CheckDefinition& d, const NodeService* service,
                                  const service_plan_context& context) {
  messages::HealthCheck shown;
  shown.set_node(std::string(context.node));
  shown.set_check_id(d.id());
  shown.set_name(d.name());
  shown.set_status(d.status().empty() ? "critical" : d.status());
  shown.set_notes(d.notes());
  shown.set_interval(messages::to_go_duration(std::chrono::nanoseconds{d.interval()}));
  shown.set_timeout(messages::to_go_duration(std::chrono::nanoseconds{d.timeout()}));
  if (service != nullptr) {
    shown.set_service_id(service->id());
    shown.set_service_name(service->service());
    *shown.mutable_service_tags() = service->tags();
  }
  return shown;
}

// Earlier releases accepted these definitions, so in the configuration or the data directory a
// failure is only a warning.
result<void> refuse_or_warn(const result<void>& valid, const std::string& consequence,
                            const service_plan_context& context,
                            std::vector<std::string>& warnings) {
  if (valid || (context.origin == definition_origin::api && !context.was_kept))
    return valid;
  warnings.push_back(valid.error().detail + "; " + consequence);
  return {};
}

constexpr const char* may_stay_local = "it may be visible on this agent only";

result<planned_check> plan_named_check(const CheckDefinition& d, const NodeService* service,
                                       const service_plan_context& context) {
  if (!d.set_tags().empty() && service == nullptr)
    return refused("Invalid check: SetTags needs a service; set ServiceID");
  if (!d.set_tags().empty() && service->enable_tag_override())
    return refused(tag_override_conflict);
  auto permitted = context.rules.permit(d, context.origin);
  if (!permitted)
    return permitted.error();
  planned_check planned{shown_check(d, service, context), std::move(permitted->definition), d};
  planned.shown.set_type(permitted->type);
  auto sent = planned.shown;
  sent.clear_service_tags();  // the catalog fills them in
  if (auto fits = refuse_or_warn(validate_catalog_size("Check", d.id(), sent.ByteSizeLong()),
                                 may_stay_local, context, planned.warnings);
      !fits)
    return fits.error();
  return planned;
}

// The catalog would refuse it later, when nobody listens any more.
result<void> validate_nesting(const NodeService& service) {
  messages::Command registration;
  *registration.mutable_register_()->mutable_service() = service;
  const auto bytes = messages::to_readable_bytes(registration);
  return bytes ? result<void>() : bytes.error();
}

result<void> validate_support(const ServiceDefinition& d, planned_service& planned,
                              const service_plan_context& context) {
  const auto& service = planned.service;
  const auto named = "service " + messages::go_quote(service.id());
  // Consul's API accepts any mode, as did earlier releases.
  if (const auto why = messages::unknown_mode_in(service.proxy()); !why.empty())
    planned.warnings.push_back(why + "; " + named + " runs without that mode");
  const auto extensions = messages::extensions::validate_registered(service);
  const auto defect = messages::config_entries::registration_defect(service.proxy());
  const std::pair<result<void>, std::string> findings[] = {
      {messages::check_ports(d.port(), d.ports()),
       named + " uses port " + std::to_string(service.port())},
      {messages::check_tag_count(service), named + " keeps them, but slows the servers down"},
      {validate_catalog_size("Service", service.id(), service.ByteSizeLong()), may_stay_local},
      {extensions.empty() ? result<void>() : refused(extensions),
       named + " gets no inbound listener if it depends on the extension"},
      {defect.empty() ? result<void>() : refused(defect), named + " runs without that value"}};
  for (const auto& [valid, consequence] : findings) {
    if (auto accepted = refuse_or_warn(valid, consequence, context, planned.warnings); !accepted)
      return accepted;
  }
  return {};
}

result<planned_service> plan_one(const ServiceDefinition& d, const service_plan_context& context) {
  planned_service planned{to_node_service(d), {}, d.token()};
  if (auto valid = validate_weights(planned.service.weights()); !valid)
    return valid.error();
  if (auto valid = validate_service_meta(planned.service.meta()); !valid)
    return refused("Invalid Service Meta: " + valid.error().detail);
  if (auto valid = validate_nesting(planned.service); !valid)
    return valid.error();
  if (auto valid = validate_support(d, planned, context); !valid)
    return valid.error();
  const auto checks = checks_of(d);
  if (auto valid = validate_service_checks(checks, context.rules); !valid)
    return valid.error();
  if (auto problems = kind_problems(planned.service); !problems.empty())
    return refused("Validation failed: " + problems);
  if (auto valid = validate_hosting(planned.service, context); !valid)
    return valid.error();
  int number = 0;
  for (CheckDefinition check : checks) {
    ++number;
    if (check.id().empty())
      check.set_id("service:" + planned.service.id() +
                   (checks.size() > 1 ? ":" + std::to_string(number) : ""));
    if (check.name().empty())
      check.set_name("Service '" + planned.service.service() + "' check");
    check.set_service_id(planned.service.id());
    auto made = plan_named_check(check, &planned.service, context);
    if (!made)
      return made.error();
    planned.checks.push_back(*std::move(made));
  }
  return planned;
}

}  // namespace

NodeService to_node_service(const ServiceDefinition& d) {
  NodeService service;
  service.set_kind(d.kind());
  service.set_id(d.id().empty() ? d.name() : d.id());
  service.set_service(d.name());
  *service.mutable_tags() = d.tags();
  service.set_address(d.address());
  *service.mutable_tagged_addresses() = d.tagged_addresses();
  *service.mutable_meta() = d.meta();
  service.set_port(d.port());
  *service.mutable_ports() = d.ports();
  service.set_socket_path(d.socket_path());
  if (d.has_weights()) {
    *service.mutable_weights() = d.weights();
  } else {
    service.mutable_weights()->set_passing(1);
    service.mutable_weights()->set_warning(1);
  }
  service.set_enable_tag_override(d.enable_tag_override());
  *service.mutable_proxy() = d.proxy();
  if (d.hosted())
    (*service.mutable_proxy()->mutable_config()->mutable_fields())[messages::hosted_key]
        .set_bool_value(true);
  service.mutable_connect()->set_native(d.connect().native());
  if (d.has_locality())
    *service.mutable_locality() = d.locality();
  messages::fill_default_port(service);
  tag_address(service);
  return service;
}

std::string sidecar_id_of(std::string_view service_id) {
  return std::string(service_id) + "-sidecar-proxy";
}

result<void> validate_catalog_size(std::string_view kind, std::string_view id, std::size_t bytes) {
  constexpr std::size_t shown_id_bytes_max = 200;
  if (bytes <= registration_bytes_max)
    return {};
  messages::limit_reached<"log_entry_bytes_max">();
  return failure{errc::too_large,
                 std::string(kind) + " " +
                     messages::go_quote(messages::utf8_front(id, shown_id_bytes_max)) +
                     " is too large for the catalog: " + std::to_string(bytes) +
                     " bytes (limit: " + std::to_string(registration_bytes_max) + ")"};
}

result<void> validate_service_meta(const google::protobuf::Map<std::string, std::string>& meta) {
  if (meta.size() > limits::meta_pairs_max) {
    messages::limit_reached<"meta_pairs_max">();
    return refused("Node metadata cannot contain more than " +
                   std::to_string(limits::meta_pairs_max) + " key/value pairs");
  }
  // Sorted, so that the same body is always refused for the same pair.
  std::vector<std::pair<std::string, std::string>> pairs(meta.begin(), meta.end());
  std::sort(pairs.begin(), pairs.end());
  for (const auto& [key, value] : pairs) {
    if (const auto why = meta_problem(key, value); !why.empty())
      return refused("Couldn't load metadata pair ('" + key + "', '" + value + "'): " + why);
  }
  return {};
}

result<service_plan> plan_service(const ServiceDefinition& definition,
                                  const service_plan_context& context) {
  if (definition.name().empty())
    return refused("Missing service name");
  if (is_any_address(definition.address()))
    return refused("Invalid service address");
  auto main = plan_one(definition, context);
  if (!main)
    return main.error();
  service_plan plan{*std::move(main), {}};
  if (!definition.connect().has_sidecar_service())
    return plan;
  if (const auto& whole = definition.connect().sidecar_service();
      context.was_kept && !whole.id().empty()) {
    auto planned = plan_one(whole, context);
    if (!planned)
      return planned.error();
    // Releases up to 0.11.0 saved no local port for a service that has only Ports.
    if (auto& proxy = *planned->service.mutable_proxy(); !definition.ports().empty() &&
                                                         proxy.local_service_port() == 0 &&
                                                         proxy.local_service_socket_path().empty())
      proxy.set_local_service_port(plan.main.service.port());
    plan.sidecar.push_back(*std::move(planned));
    return plan;
  }
  ServiceDefinition parent = definition;
  parent.set_id(plan.main.service.id());
  parent.set_port(plan.main.service.port());
  const int port =
      needs_sidecar_port(parent) ? context.sidecar_port(sidecar_id_of(parent.id())) : 0;
  auto sidecar = make_sidecar(parent, port, context.sidecar_ports);
  if (!sidecar)
    return sidecar.error();
  auto planned = plan_one(*sidecar, context);
  if (!planned)
    return planned.error();
  plan.sidecar.push_back(*std::move(planned));
  return plan;
}

result<void> validate_lone_check(const CheckDefinition& definition, const check_rules& rules) {
  if (definition.name().empty())
    return refused("Missing check name");
  if (!definition.status().empty() && !is_status(definition.status()))
    return refused("Bad check status");
  return rules.validate(definition);
}

result<planned_check> plan_lone_check(const CheckDefinition& definition, const NodeService* service,
                                      const service_plan_context& context) {
  CheckDefinition named = definition;
  if (named.id().empty())
    named.set_id(named.name());
  return plan_named_check(named, service, context);
}

}  // namespace troupe::actors
