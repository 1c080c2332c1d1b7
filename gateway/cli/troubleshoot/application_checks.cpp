#include "gateway/cli/troubleshoot/application_checks.hpp"

#include <cstring>

#include <fmt/format.h>
#include <netdb.h>
#include <unistd.h>

#include "actors/mesh/mesh_proxy/settings_core.hpp"
#include "gateway/cli/commands/grpc_listener.hpp"
#include "gateway/cli/commands/trial_socket.hpp"
#include "gateway/cli/troubleshoot/sidecar_trial.hpp"
#include "gateway/xds/resources/opaque_config.hpp"
#include "messages/network/host_port.hpp"

namespace troupe::gateway::cli {

bool is_address_of_this_host(const std::string& host) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), "0", nullptr, &found) != 0)
    return false;
  const int descriptor = ::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const bool is_own = descriptor >= 0 && ::bind(descriptor, found->ai_addr, found->ai_addrlen) == 0;
  if (descriptor >= 0)
    ::close(descriptor);
  ::freeaddrinfo(found);
  return is_own;
}

void check_application(const messages::ServiceProxy& proxy, diagnosis& to) {
  const auto& id = proxy.destination_service_id().empty() ? proxy.destination_service_name()
                                                          : proxy.destination_service_id();
  const auto not_checked = "Not checked: whether the application of " + id + " listens. ";
  if (!xds::opaque_config(proxy.config()).text("envoy_local_cluster_json").empty())
    return to.note(not_checked + "envoy_local_cluster_json has its address");
  const auto& path = proxy.local_service_socket_path();
  const auto& host = proxy.local_service_address();
  const auto place =
      path.empty() ? messages::host_port(host.empty() ? "127.0.0.1" : host,
                                         static_cast<std::uint16_t>(proxy.local_service_port()))
                   : path;
  const messages::result<xds::bootstrap_address> address =
      path.empty() ? resolve_address(place) : xds::bootstrap_address{{}, 0, path};
  const int error = address ? trial_socket(*address).error() : EINVAL;
  if (error == 0)
    return to.pass(fmt::format("The application of {} listens on {}", id, place));
  const std::string why = address ? std::strerror(error) : address.error().detail;
  if (error == EACCES)  // the sidecar may run as another user
    return to.note(not_checked + place + ": " + why);
  to.fail(fmt::format("Cannot connect to the application of {} at {}: {}", id, place, why),
          "Start it, or correct the sidecar's local_service_address, local_service_port or "
          "local_service_socket_path.");
}

void check_own_application(const messages::ProxyConfig& config, diagnosis& to) {
  const auto& service = config.service();
  const auto& proxy = service.proxy();
  // One without a port only calls others.
  if (service.kind() != "connect-proxy" ||
      (proxy.local_service_port() == 0 && proxy.local_service_socket_path().empty()))
    return;
  // A loopback address is on every host, so only the certificate shows that the sidecar is here.
  const auto settings = actors::mesh_proxy::read_settings(config, false);
  for (const auto& bind : settings.inbound.binds) {
    const bool is_any = bind.host.empty() || bind.host == "0.0.0.0" || bind.host == "::";
    const auto host = is_any ? std::string(bind.host == "::" ? "::1" : "127.0.0.1") : bind.host;
    messages::ProxyTarget own;
    own.set_spiffe_id(config.leaf().service_uri());
    if (is_address_of_this_host(host) &&
        try_sidecar(host, bind.port, config, own).fault == sidecar_fault::none)
      return check_application(proxy, to);
  }
  to.note(
      "Not checked: whether its application listens. Run this on the sidecar's host, or add "
      "-envoy-admin-endpoint");
}

}  // namespace troupe::gateway::cli
