// config_entries.bootstrap
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/util/message_differencer.h>

#include "deploy/agent/config/agent_config_steps.hpp"
#include "messages/config_entry/definition.hpp"
#include "messages/config_entry/entry_rules.hpp"
#include "messages/config_entry/entry_text.hpp"
#include "messages/config_entry/kinds.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

namespace config_entries = messages::config_entries;

// `wanted` is lowercase, without underscores.
const google::protobuf::Value* bootstrap_field(const google::protobuf::Struct& given,
                                               std::string_view wanted) {
  for (const auto& [name, value] : given.fields()) {
    auto key = messages::folded(name);
    std::erase(key, '_');
    if (key == wanted)
      return &value;
  }
  return nullptr;
}

std::string bootstrap_kind(const google::protobuf::Struct& given) {
  const auto* kind = bootstrap_field(given, "kind");
  return kind == nullptr ? "" : kind->string_value();
}

// config_entries.bootstrap[1] (service-defaults "web"), as far as the entry says.
std::string bootstrap_label(int position, const google::protobuf::Struct& given) {
  const auto kind = bootstrap_kind(given);
  const auto* named = bootstrap_field(given, "name");
  const auto name = named == nullptr ? "" : " " + messages::go_quote(named->string_value());
  const auto place = fmt::format("config_entries.bootstrap[{}]", position);
  return config_entries::is_kind(kind) ? place + " (" + kind + name + ")" : place;
}

// Whether skipping an invalid or repeated entry could allow what the list denies.
bool may_restrict(const google::protobuf::RepeatedPtrField<google::protobuf::Struct>& all,
                  int position) {
  const auto& given = all[position];
  const auto is_copy = [&](const auto& earlier) {
    return google::protobuf::util::MessageDifferencer::Equals(earlier, given);
  };
  if (std::any_of(all.begin(), all.begin() + position, is_copy))
    return false;
  const auto kind = bootstrap_kind(given);
  if (kind == "service-resolver" || kind == "service-splitter" || kind == "service-router")
    return false;
  if (kind == "proxy-defaults" || kind == "service-defaults") {
    for (const auto* key : {"envoyextensions", "mutualtlsmode", "maxinboundconnections"}) {
      if (bootstrap_field(given, key) != nullptr)
        return true;
    }
    // Intentions with permissions cannot be created without the protocol.
    return std::ranges::count(all, "service-intentions", bootstrap_kind) > 0;
  }
  // These only grant access, unless a more permissive entry takes their place.
  const bool grants = kind == "exported-services" || kind == "ingress-gateway" ||
                      kind == "terminating-gateway" || kind == "api-gateway";
  return !grants || std::ranges::count(all, kind, bootstrap_kind) > 1;
}

// `seen` takes its kind and name.
messages::result<messages::ConfigEntry> read_bootstrap_entry(
    const google::protobuf::Struct& given, std::set<std::pair<std::string, std::string>>& seen) {
  auto entry = config_entries::read_json(messages::to_json(given));
  if (!entry)
    return entry;
  auto& stored = *entry;
  config_entries::find_kind(stored)->normalize(stored);
  if (auto valid = config_entries::check(stored); !valid)
    return valid.error();
  // Only the first would be written, and the second may hold a deny.
  if (!seen.emplace(config_entries::kind_of(stored),
                    messages::folded(config_entries::name_of(stored)))
           .second)
    return messages::failure{messages::errc::bad_request,
                             "an earlier entry has the same kind and name"};
  return entry;
}

}  // namespace

messages::result<void> take_bootstrap_entries(agent_config& to) {
  const auto& all = to.source.config_entries().bootstrap();
  std::set<std::pair<std::string, std::string>> seen;
  for (int i = 0; i < all.size(); ++i) {
    auto entry = read_bootstrap_entry(all[i], seen);
    if (entry)
      to.bootstrap_entries.push_back(std::make_shared<messages::ConfigEntry>(*std::move(entry)));
    else if (entry.error().code == messages::errc::unknown_request)
      to.warnings.push_back(bootstrap_label(i, all[i]) + ": has no effect in this version");
    else if (!to.server || to.datacenter != to.primary_datacenter || !may_restrict(all, i))
      to.warnings.push_back(bootstrap_label(i, all[i]) + ": " + entry.error().detail +
                            "; the entry is skipped");
    else
      return messages::failure{messages::errc::bad_request,
                               bootstrap_label(i, all[i]) + ": " + entry.error().detail};
  }
  if (!all.empty() && !to.server)
    to.warnings.emplace_back(
        "config_entries.bootstrap: has no effect on a client agent: the servers of the primary "
        "datacenter create these entries");
  else if (!all.empty() && to.datacenter != to.primary_datacenter)
    to.warnings.emplace_back(
        "config_entries.bootstrap: has no effect in a secondary datacenter: the servers of the "
        "primary datacenter create these entries");
  return {};
}

}  // namespace troupe::agent
