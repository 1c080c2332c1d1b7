#include "actors/config_entry/entry_copy.hpp"

#include <map>
#include <string>
#include <utility>

#include "messages/config_entry/definition.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::actors::replication {

namespace m = messages;
namespace config_entries = messages::config_entries;

namespace {

using entry_key = std::pair<std::string, std::string>;

std::map<entry_key, const m::ConfigEntry*> by_name(const m::ConfigEntries& all) {
  std::map<entry_key, const m::ConfigEntry*> found;
  for (const auto& entry : all.entries())
    found[{config_entries::kind_of(entry), m::folded(config_entries::name_of(entry))}] = &entry;
  return found;
}

}  // namespace

std::vector<m::Command> copy_entries(const m::ConfigEntries& there, const m::ConfigEntries& here) {
  std::vector<m::Command> all;
  auto own = by_name(here);
  for (const auto& [name, entry] : by_name(there)) {
    const auto had = own.extract(name);
    if (entry->definition_case() == m::ConfigEntry::DEFINITION_NOT_SET)
      continue;  // of a newer version
    if (had.empty() || !config_entries::are_equal(*had.mapped(), *entry))
      *all.emplace_back().mutable_config_entry_set()->mutable_entry() = *entry;
  }
  for (const auto& [name, entry] : own) {
    auto& gone = *all.emplace_back().mutable_config_entry_delete();
    gone.set_kind(name.first);
    gone.set_name(name.second);
  }
  return all;
}

}  // namespace troupe::actors::replication
