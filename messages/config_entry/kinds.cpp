#include "messages/config_entry/kinds.hpp"

#include <algorithm>
#include <functional>
#include <type_traits>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds/api_gateway.hpp"
#include "messages/config_entry/kinds/certificates.hpp"
#include "messages/config_entry/kinds/exported_services.hpp"
#include "messages/config_entry/kinds/gateway_routes.hpp"
#include "messages/config_entry/kinds/ingress_gateway.hpp"
#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/config_entry/kinds/mesh.hpp"
#include "messages/config_entry/kinds/proxy_defaults.hpp"
#include "messages/config_entry/kinds/service_defaults.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/config_entry/kinds/service_resolver.hpp"
#include "messages/config_entry/kinds/service_router.hpp"
#include "messages/config_entry/kinds/service_splitter.hpp"
#include "messages/config_entry/kinds/terminating_gateway.hpp"

namespace troupe::messages::config_entries {

namespace {

template <class Definition>
const Definition& definition_in(const ConfigEntry& entry) {
  const auto& reflection = *ConfigEntry::GetReflection();
  const auto* field = ConfigEntry::descriptor()->FindFieldByNumber(entry.definition_case());
  return static_cast<const Definition&>(reflection.GetMessage(entry, field));
}

template <class Definition>
entry_kind describe_kind(const google::protobuf::FieldDescriptor* field) {
  using traits = kind_traits<Definition>;
  return {
      traits::name,
      field,
      traits::feature_level,
      traits::read,
      traits::write,
      traits::has_virtual_ip,
      [](ConfigEntry& entry) {
        if constexpr (requires { &traits::normalize; })
          with_definition(entry, []<class Stored>(Stored& definition) {
            if constexpr (std::is_same_v<Stored, Definition>)
              traits::normalize(definition);
          });
      },
      [](const ConfigEntry& entry) { return traits::validate(definition_in<Definition>(entry)); },
      [](const ConfigEntry& entry) {
        return traits::referenced_services(definition_in<Definition>(entry));
      }};
}

const entry_kind* find_stored_kind(const std::function<bool(const entry_kind&)>& matches) {
  const auto& all = stored_kinds();
  const auto found = std::ranges::find_if(all, matches);
  return found == all.end() ? nullptr : &*found;
}

}  // namespace

const std::vector<entry_kind>& stored_kinds() {
  static const auto all = [] {
    std::vector<entry_kind> kinds;
    const auto& cases = *ConfigEntry::descriptor()->oneof_decl(0);
    for (int i = 0; i < cases.field_count(); ++i) {
      ConfigEntry entry;
      ConfigEntry::GetReflection()->MutableMessage(&entry, cases.field(i));
      with_definition(entry, [&]<class Definition>(Definition& /*empty*/) {
        kinds.push_back(describe_kind<Definition>(cases.field(i)));
      });
    }
    return kinds;
  }();
  return all;
}

const entry_kind* find_kind(std::string_view name) {
  return find_stored_kind([&](const entry_kind& kind) { return kind.name == name; });
}

const entry_kind* find_kind(const ConfigEntry& entry) {
  return find_stored_kind(
      [&](const entry_kind& kind) { return kind.field->number() == entry.definition_case(); });
}

unsigned feature_level_of(const ConfigEntry& entry) {
  const auto* kind = find_kind(entry);
  return kind == nullptr ? 5 : kind->feature_level;
}

}  // namespace troupe::messages::config_entries
