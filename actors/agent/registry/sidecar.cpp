#include "actors/agent/registry/sidecar.hpp"

#include <chrono>
#include <string>

#include "messages/network/host_port.hpp"

namespace troupe::actors {

namespace {

using messages::errc;
using messages::failure;
using messages::ServiceDefinition;

constexpr std::chrono::nanoseconds listening_interval = std::chrono::seconds{10};

void fill_in_names(const ServiceDefinition& parent, ServiceDefinition& sidecar) {
  sidecar.set_id(parent.id() + "-sidecar-proxy");
  if (sidecar.name().empty())
    sidecar.set_name(parent.name() + "-sidecar-proxy");
  if (sidecar.kind().empty())
    sidecar.set_kind("connect-proxy");
  if (sidecar.token().empty())
    sidecar.set_token(parent.token());
  if (sidecar.tags().empty())
    *sidecar.mutable_tags() = parent.tags();
  if (sidecar.meta().empty())
    *sidecar.mutable_meta() = parent.meta();
  if (sidecar.address().empty())
    sidecar.set_address(parent.address());
  if (parent.has_locality() && !sidecar.has_locality())
    *sidecar.mutable_locality() = parent.locality();
}

void fill_in_proxy(const ServiceDefinition& parent, ServiceDefinition& sidecar) {
  auto& proxy = *sidecar.mutable_proxy();
  if (proxy.destination_service_name().empty())
    proxy.set_destination_service_name(parent.name());
  if (proxy.destination_service_id().empty())
    proxy.set_destination_service_id(parent.id());
  if (!proxy.local_service_socket_path().empty())
    return;
  const bool nowhere = proxy.local_service_address().empty() && proxy.local_service_port() < 1;
  if (nowhere && !parent.socket_path().empty()) {
    proxy.set_local_service_socket_path(parent.socket_path());
    return;
  }
  if (proxy.local_service_address().empty())
    proxy.set_local_service_address("127.0.0.1");
  if (proxy.local_service_port() < 1)
    proxy.set_local_service_port(parent.port());
}

}  // namespace

void add_sidecar_checks(const ServiceDefinition& parent, ServiceDefinition& sidecar) {
  if (sidecar.has_check() || !sidecar.checks().empty())
    return;
  if (sidecar.port() > 0) {
    auto& listening = *sidecar.add_checks();
    listening.set_name("Connect Sidecar Listening");
    const std::string host = sidecar.address().empty() ? "127.0.0.1" : sidecar.address();
    listening.set_tcp(messages::host_port(host, std::to_string(sidecar.port())));
    listening.set_interval(listening_interval.count());
  }
  auto& aliasing = *sidecar.add_checks();
  aliasing.set_name("Connect Sidecar Aliasing " + parent.id());
  aliasing.set_alias_service(parent.id());
}

bool needs_sidecar_port(const ServiceDefinition& parent) {
  const auto& asked = parent.connect().sidecar_service();
  return asked.port() < 1 && asked.socket_path().empty();
}

messages::result<ServiceDefinition> make_sidecar(const ServiceDefinition& parent, int port,
                                                 port_range range) {
  const auto& asked = parent.connect().sidecar_service();
  if (!asked.id().empty())
    return failure{
        errc::bad_request,
        "Invalid SidecarService: its ID is derived from the parent service's ID and cannot be set"};
  if (asked.connect().has_sidecar_service())
    return failure{errc::bad_request, "Invalid SidecarService: a sidecar cannot have a sidecar"};
  ServiceDefinition sidecar = asked;
  if (needs_sidecar_port(parent)) {
    if (port == 0)
      return failure{errc::bad_request, "Invalid SidecarService: no free port in the range " +
                                            std::to_string(range.min) + "-" +
                                            std::to_string(range.max)};
    sidecar.set_port(port);
  }
  fill_in_names(parent, sidecar);
  fill_in_proxy(parent, sidecar);
  add_sidecar_checks(parent, sidecar);
  return sidecar;
}

messages::ServiceDefinition whole_sidecar(const messages::NodeService& sidecar,
                                          const std::string& token) {
  ServiceDefinition whole;
  whole.set_kind(sidecar.kind());
  whole.set_id(sidecar.id());
  whole.set_name(sidecar.service());
  *whole.mutable_tags() = sidecar.tags();
  whole.set_address(sidecar.address());
  *whole.mutable_tagged_addresses() = sidecar.tagged_addresses();
  *whole.mutable_meta() = sidecar.meta();
  whole.set_port(sidecar.port());
  *whole.mutable_ports() = sidecar.ports();
  whole.set_socket_path(sidecar.socket_path());
  *whole.mutable_weights() = sidecar.weights();
  whole.set_token(token);
  whole.set_enable_tag_override(sidecar.enable_tag_override());
  *whole.mutable_proxy() = sidecar.proxy();
  whole.mutable_connect()->set_native(sidecar.connect().native());
  if (sidecar.has_locality())
    *whole.mutable_locality() = sidecar.locality();
  return whole;
}

}  // namespace troupe::actors
