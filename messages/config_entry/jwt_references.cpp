#include "messages/config_entry/jwt_references.hpp"

#include <fmt/format.h>

#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::config_entries {

namespace {

provider_names providers_named_by(const ConfigEntry& entry) {
  provider_names names;
  add_provider_names(entry.service_intentions().jwt(), names);
  for (const auto& source : entry.service_intentions().sources()) {
    for (const auto& permission : source.permissions())
      add_provider_names(permission.jwt(), names);
  }
  add_provider_names(entry.api_gateway(), names);
  add_provider_names(entry.http_route(), names);
  return names;
}

// Providers are rarely deleted, so their users have no index.
std::string provider_in_use(const stored_entries& stored, const std::string& provider) {
  for (const auto* kind : {"service-intentions", "api-gateway", "http-route"}) {
    for (const auto& name : stored.names(kind)) {
      const auto entry = stored.find(kind, name);
      if (entry && providers_named_by(*entry).contains(folded(provider)))
        return fmt::format("cannot delete jwt-provider config entry {}: it is referenced by {} {}",
                           go_quote(provider), kind, go_quote(name));
    }
  }
  return {};
}

}  // namespace

void add_provider_names(const JwtRequirement& requirement, provider_names& names) {
  for (const auto& provider : requirement.providers())
    names.insert(folded(provider.name()));
}

void add_provider_names(const google::protobuf::RepeatedPtrField<Intention>& intentions,
                        provider_names& names) {
  for (const auto& intention : intentions) {
    add_provider_names(intention.jwt(), names);
    for (const auto& permission : intention.permissions())
      add_provider_names(permission.jwt(), names);
  }
}

void add_provider_names(const ApiGateway& gateway, provider_names& names) {
  for (const auto& listener : gateway.listeners()) {
    add_provider_names(listener.default_().jwt(), names);
    add_provider_names(listener.override().jwt(), names);
  }
}

void add_provider_names(const HttpRoute& route, provider_names& names) {
  for (const auto& rule : route.rules()) {
    add_provider_names(rule.filters().jwt(), names);
    for (const auto& service : rule.services())
      add_provider_names(service.filters().jwt(), names);
  }
}

std::string jwt_conflict(const stored_entries& stored, const entry_change& change) {
  constexpr const char* provider_kind = kind_traits<JwtProvider>::name;
  if (!change.entry)
    return change.kind == provider_kind ? provider_in_use(stored, change.name) : std::string();
  if (!change.entry->has_service_intentions())
    return {};
  for (const auto& name : providers_named_by(*change.entry)) {
    if (!stored.find(provider_kind, name))
      return "Referenced JWT Provider does not exist. Provider Name: " + name;
  }
  return {};
}

}  // namespace troupe::messages::config_entries
