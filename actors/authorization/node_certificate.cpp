#include "actors/authorization/node_certificate.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string_view>

#include "actors/system/http_text.hpp"

namespace troupe::actors {

namespace {

constexpr std::string_view enrolled_urn = "urn:troupe:enrolled:";
constexpr std::string_view services_urn = "urn:troupe:services:";
constexpr std::string_view limited_urn = "urn:troupe:limited";

std::optional<std::string_view> name_after(const std::vector<std::string>& names,
                                           std::string_view prefix) {
  for (const std::string_view name : names) {
    if (name.starts_with(prefix))
      return name.substr(prefix.size());
  }
  return std::nullopt;
}

void read_service_list(std::string_view list, messages::NodeCertificate& out) {
  out.set_any_service(list == "*");
  while (!out.any_service() && !list.empty()) {
    const auto name = list.substr(0, list.find(','));
    out.add_services(percent_decoded(name));
    list.remove_prefix(std::min(name.size() + 1, list.size()));
  }
}

std::optional<messages::NodeCertificate> identity_by_dns_name(const std::vector<std::string>& names,
                                                              const certificate_scope& scope) {
  const auto suffix = folded(".client." + scope.datacenter + "." + scope.domain);
  for (const auto& name : names) {
    if (name.size() <= suffix.size() || !folded(name).ends_with(suffix) ||
        name.find_first_of("*:") != std::string::npos)
      continue;
    messages::NodeCertificate identity;
    identity.set_node(name.substr(0, name.size() - suffix.size()));
    identity.set_verified(true);
    return identity;
  }
  return std::nullopt;
}

}  // namespace

std::optional<messages::NodeCertificate> node_certificate_of(const std::vector<std::string>& names,
                                                             const certificate_scope& scope) {
  const auto spiffe = name_after(names, "spiffe://");
  if (!spiffe)
    return identity_by_dns_name(names, scope);
  const auto path = spiffe->substr(std::min(spiffe->find('/'), spiffe->size()));
  const auto prefix = "/agent/client/dc/" + percent_encoded(scope.datacenter) + "/id/";
  if (!path.starts_with(prefix) || path.size() == prefix.size())
    return std::nullopt;
  messages::NodeCertificate identity;
  identity.set_node(percent_decoded(path.substr(prefix.size())));
  const auto enrolled = name_after(names, enrolled_urn);
  if (!enrolled) {
    identity.set_verified(!scope.has_auto_encrypt);
    identity.set_any_service(identity.verified());
    return identity;
  }
  std::int64_t enrolled_at = 0;  // unreadable: before every revocation
  std::from_chars(enrolled->data(), enrolled->data() + enrolled->size(), enrolled_at);
  identity.set_enrolled_at_ns(enrolled_at);
  if (const auto services = name_after(names, services_urn)) {
    identity.set_verified(true);
    identity.set_limited(name_after(names, limited_urn).has_value());
    read_service_list(*services, identity);
  }
  return identity;
}

std::vector<std::string> identity_urns(const messages::NodeCertificate& identity) {
  std::vector<std::string> urns{std::string(enrolled_urn) +
                                std::to_string(identity.enrolled_at_ns())};
  if (!identity.verified())
    return urns;
  if (identity.limited())
    urns.emplace_back(limited_urn);
  std::string list;
  for (const auto& service : identity.services())
    list.append(list.empty() ? "" : ",").append(percent_encoded(service));
  urns.push_back(std::string(services_urn).append(identity.any_service() ? "*" : list));
  return urns;
}

}  // namespace troupe::actors
