#include "messages/config_entry/entry_text.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/config_entry/kinds/jwt_provider.hpp"
#include "messages/config_entry/kinds/service_intentions.hpp"
#include "messages/extensions/extension.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/hcl/parse_options.hpp"

namespace troupe::messages::config_entries {

namespace {

// Consul's.
constexpr std::array<std::string_view, 20> all_kinds = {
    "service-defaults",
    "proxy-defaults",
    "service-router",
    "service-splitter",
    "service-resolver",
    "ingress-gateway",
    "terminating-gateway",
    "service-intentions",
    "mesh",
    "exported-services",
    "sameness-group",
    "api-gateway",
    "bound-api-gateway",
    "http-route",
    "tcp-route",
    "inline-certificate",
    "file-system-certificate",
    "jwt-provider",
    "control-plane-request-limit",
    "rate-limit",
};

failure refusal(std::string why) {
  return {errc::bad_request, std::move(why)};
}

// Empty, with the definition of that kind to be filled.
result<ConfigEntry> make(const std::string& kind) {
  ConfigEntry entry;
  if (const auto* stored = find_kind(kind))
    ConfigEntry::GetReflection()->MutableMessage(&entry, stored->field);
  else if (is_kind(kind))
    return failure{errc::unknown_request, "config entries of the kind " + kind +
                                              " are not available in this version of troupe"};
  else
    return refusal("invalid config entry kind: " + kind);
  return entry;
}

void warn_of_extensions(const extensions::extension_list& all, hcl::findings& found) {
  for (const auto& written : all) {
    if (const auto one = extensions::read_extension(written); !one.is_supported() && !one.is_guard)
      found.warnings.push_back("an Envoy extension has no effect: " + one.defect);
  }
}

result<ConfigEntry> read(result<hcl::value> from, hcl::findings* found = nullptr) {
  if (!from)
    return from.error();
  // Consul computes it and shows it on a read, so an exported entry has one.
  std::erase_if(from->members,
                [](const hcl::member& each) { return each.name == "Hash" || each.name == "hash"; });
  const auto kind = std::ranges::find_if(from->members, [](const hcl::member& each) {
    return each.name == "Kind" || each.name == "kind";
  });
  if (kind == from->members.end())
    return refusal("Payload does not contain a kind/Kind key at the top level");
  if (kind->what.is != hcl::kind::text)
    return refusal("Kind value in payload is not a string");
  auto entry = make(kind->what.text);
  if (!entry)
    return entry;
  result<void> filled;
  with_definition(*entry, [&](auto& definition) {
    filled = hcl::fill_weakly(*from, definition, hcl::unknown_keys::refused, found);
    if constexpr (requires { definition.envoy_extensions(); }) {
      if (found != nullptr)
        warn_of_extensions(definition.envoy_extensions(), *found);
    }
  });
  if (!filled)
    return filled.error();
  if (entry->has_jwt_provider())
    decode_inline_bytes(*entry->mutable_jwt_provider());
  // Only the legacy intention API assigns IDs.
  if (entry->has_service_intentions())
    drop_legacy_ids(*entry->mutable_service_intentions());
  return entry;
}

}  // namespace

bool is_kind(std::string_view kind) {
  return std::ranges::find(all_kinds, kind) != all_kinds.end();
}

result<ConfigEntry> read_json(std::string_view text) {
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos)
    return refusal("EOF");
  return read(hcl::parse_json(text));
}

result<ConfigEntry> read_hcl(std::string_view text, std::vector<std::string>* warnings) {
  hcl::findings found;
  auto entry = read(hcl::parse_hcl(text, {.found = &found}), &found);
  // First, because two entries in one file also cause misleading errors.
  if (const auto unique = found.refuse_repeats(); !unique)
    return unique.error();
  if (warnings != nullptr)
    *warnings = std::move(found.warnings);
  return entry;
}

}  // namespace troupe::messages::config_entries
