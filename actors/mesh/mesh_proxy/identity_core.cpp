#include "actors/mesh/mesh_proxy/identity_core.hpp"

#include "actors/authorization/spiffe_id.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::mesh_proxy {

bool service_identity::is_in(std::string_view domain) const {
  return trust_domain == messages::folded(domain);
}

std::optional<service_identity> parse_service_identity(std::string_view uri) {
  const auto id = parse_service_spiffe_id(uri);
  if (!id || id->trust_domain.empty() || id->partition != "default" || id->name_space != "default")
    return std::nullopt;
  return service_identity{messages::folded(id->trust_domain), id->datacenter, id->service};
}

}  // namespace troupe::actors::mesh_proxy
