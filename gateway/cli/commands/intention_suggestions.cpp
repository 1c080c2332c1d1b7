#include "gateway/cli/commands/intention_suggestions.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/shell_word.hpp"
#include "messages/mesh/intention_limits.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

using destination_and_source = std::pair<std::string, std::string>;

// An entry holds one intention for all spellings of a pair.
destination_and_source intention_slot(std::string_view destination, std::string_view source) {
  return {messages::folded(destination), messages::folded(source)};
}

}  // namespace

suggestions suggest_intentions(const observed_rows& observed, const intention_rows& existing) {
  std::map<destination_and_source, messages::Intention> taken;
  for (const auto& rule : existing) {
    const auto source = messages::intentions::source_text(rule.source_name(), rule.source_peer());
    taken[intention_slot(rule.destination_name(), source)] = rule;
  }
  std::map<destination_and_source, bool> was_allowed;
  for (const auto& pair : observed)
    was_allowed[{pair.destination(), pair.source()}] |= pair.allowed();
  suggestions found;
  for (const auto& [pair, allowed] : was_allowed) {
    const auto& [destination, source] = pair;
    const auto label = printable_name(source) + " => " + printable_name(destination);
    if (!allowed) {
      found.notes.push_back(label + " was denied");
      continue;
    }
    const auto [at, is_new] = taken.try_emplace(intention_slot(destination, source));
    auto& rule = at->second;
    const auto [service, peer] = messages::intentions::split_source_text(source);
    if (is_new && !peer.empty()) {
      taken.erase(at);
      found.notes.push_back(label +
                            " was allowed; add a source with this Peer to the destination's "
                            "service-intentions config entry");
    } else if (is_new) {
      rule.set_source_name(source);
      rule.set_destination_name(destination);
      rule.set_action("allow");
      found.to_create.push_back(rule);
    } else if (rule.action() != "allow" || rule.source_name() != service) {
      found.notes.push_back(label + " was allowed, but conflicts with " + intention_summary(rule));
    }
  }
  return found;
}

std::string create_command(std::string_view program, const messages::Intention& rule) {
  return fmt::format("{} intention create {}{} {}", shell_word(program),
                     rule.source_name().starts_with('-') ? "-- " : "",
                     shell_word(rule.source_name()), shell_word(rule.destination_name()));
}

bool may_be_truncated(const observed_rows& observed) {
  std::map<std::string_view, std::size_t> rows;
  for (const auto& pair : observed) {
    if (++rows[pair.destination()] >= messages::intentions::observed_rows_per_destination_max)
      return true;
  }
  return static_cast<std::size_t>(observed.size()) >= messages::intentions::observed_rows_max;
}

}  // namespace troupe::gateway::cli
