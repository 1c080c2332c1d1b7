#include "messages/config_entry/kinds/ingress_gateway.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "messages/config_entry/kinds/mesh.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/network/host_name.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

// Each: why the entry is refused; empty: it is not.

std::string validate_gateway_tls(const GatewayTls& tls) {
  MeshDirectionalTls settings;
  settings.set_tls_min_version(tls.tls_min_version());
  settings.set_tls_max_version(tls.tls_max_version());
  *settings.mutable_cipher_suites() = tls.cipher_suites();
  return validate_tls_settings(settings);
}

std::string validate_ingress_host(const std::string& host, bool has_tls) {
  if (host == "*")
    return has_tls ? "Host '*' is not allowed when TLS is enabled, all hosts must be valid DNS "
                     "records to add as a DNSSAN"
                   : "";
  if (!has_dns_lengths(host))  // a host may have a port, and a label any character
    return "Host " + go_quote(host) + " must be a valid DNS hostname";
  if (host.find('*', host.starts_with("*.") ? 1 : 0) != std::string::npos)
    return "Host " + go_quote(host) +
           " is not valid, a wildcard specifier is only allowed as the leftmost label";
  return {};
}

class listener_validator {
 public:
  listener_validator(const IngressGateway& gateway, const IngressListener& listener)
      : gateway_(gateway), listener_(listener), is_tcp_(listener.protocol() == "tcp") {}

  std::string validate() {
    const auto& protocol = listener_.protocol();
    if (!is_tcp_ && protocol != "http" && protocol != "http2" && protocol != "grpc")
      return "protocol must be 'tcp', 'http', 'http2', or 'grpc'. '" + protocol +
             "' is an unsupported protocol";
    if (listener_.services().empty())
      return fmt::format("No service declared for listener with port {}", listener_.port());
    if (is_tcp_ && listener_.services_size() > 1)
      return here(
          "Multiple services per listener are only supported for L7 protocols, 'http', 'grpc' and "
          "'http2'");
    auto why = validate_gateway_tls(listener_.tls());
    for (const auto& service : listener_.services()) {
      if (why.empty())
        why = validate_service(service);
      if (why.empty())
        why = validate_sds(service);
      if (why.empty())
        why = validate_hosts(service);
    }
    return why;
  }

 private:
  std::string here(std::string_view why) const {
    return fmt::format("{} (listener on port {})", why, listener_.port());
  }
  std::string here(std::string_view why, const IngressService& service) const {
    return fmt::format("{} (service {} on listener on port {})", why, go_quote(service.name()),
                       listener_.port());
  }

  std::string validate_service(const IngressService& service) {
    const bool is_wildcard = service.name() == "*";
    if (is_tcp_ && service.request_headers().ByteSizeLong() > 0)
      return here("request headers only valid for http, http2 and grpc protocols", service);
    if (is_tcp_ && service.response_headers().ByteSizeLong() > 0)
      return here("response headers only valid for http, http2 and grpc protocols", service);
    if (is_tcp_ && is_wildcard)
      return here("Wildcard service name is only valid for protocol = 'http'");
    if (is_tcp_ && !service.hosts().empty())
      return here("Associating hosts to a service is not supported for the tcp protocol");
    if (service.name().empty())
      return here("Service name cannot be blank");
    if (is_wildcard && !service.hosts().empty())
      return here("Associating hosts to a wildcard service is not supported");
    if (!services_.insert(folded(service.name())).second)
      return here("Service " + service.name() + " cannot be added multiple times");
    return {};
  }

  // A certificate needs a cluster to be fetched from, which an outer level may name.
  std::string validate_sds(const IngressService& service) const {
    constexpr auto needs_cluster = "TLS.SDS.ClusterName is required if CertResource is set";
    const auto& of_gateway = gateway_.tls().sds();
    const auto& of_listener = listener_.tls().sds();
    const auto& of_service = service.tls().sds();
    const bool gateway_has_cluster = !of_gateway.cluster_name().empty();
    const bool listener_has_cluster = !of_listener.cluster_name().empty();
    const bool listener_has_cert = !of_listener.cert_resource().empty();
    if (!gateway_has_cluster && !of_gateway.cert_resource().empty())
      return needs_cluster;
    if (gateway_has_cluster && of_gateway.cert_resource().empty() && !listener_has_cert)
      return here("TLS.SDS.CertResource is required if ClusterName is set for gateway");
    if (listener_has_cluster && !listener_has_cert)
      return here("TLS.SDS.CertResource is required if ClusterName is set for listener");
    const bool inherits_cluster = gateway_has_cluster || listener_has_cluster;
    if (listener_has_cert && !inherits_cluster)
      return here(needs_cluster);
    if (of_service.cert_resource().empty())
      return {};
    if (service.hosts().empty())
      return here("A service specifying TLS.SDS.CertResource must have at least one item in Hosts",
                  service);
    return inherits_cluster || !of_service.cluster_name().empty() ? std::string()
                                                                  : here(needs_cluster, service);
  }

  std::string validate_hosts(const IngressService& service) {
    for (const auto& host : service.hosts()) {
      if (!hosts_.insert(host).second)
        return here("Hosts must be unique within a specific listener");
      if (auto why = validate_ingress_host(host, gateway_.tls().enabled()); !why.empty())
        return why;
    }
    return {};
  }

  const IngressGateway& gateway_;
  const IngressListener& listener_;
  bool is_tcp_;
  std::set<std::string> services_;
  std::set<std::string> hosts_;
};

}  // namespace

void kind_traits<IngressGateway>::normalize(IngressGateway& entry) {
  for (auto& listener : *entry.mutable_listeners())
    listener.set_protocol(listener.protocol().empty() ? "tcp" : folded(listener.protocol()));
}

std::string kind_traits<IngressGateway>::validate(const IngressGateway& entry) {
  constexpr std::int64_t port_max = 65535;
  if (entry.name().empty())
    return "Name is required";
  if (auto why = validate_gateway_tls(entry.tls()); !why.empty())
    return why;
  std::set<std::int64_t> ports;
  for (const auto& listener : entry.listeners()) {
    if (listener.port() < 0 || listener.port() > port_max)
      return fmt::format("listener port {} is not between 0 and {}", listener.port(), port_max);
    if (!ports.insert(listener.port()).second)
      return fmt::format("port {} declared on two listeners", listener.port());
    if (auto why = listener_validator(entry, listener).validate(); !why.empty())
      return why;
  }
  return {};
}

}  // namespace troupe::messages::config_entries
