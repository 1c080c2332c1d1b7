#include "gateway/cli/commands/peer_names.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "gateway/cli/json_text.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::gateway::cli {

std::optional<std::vector<std::string>> peering_names(const api_client& client) {
  const auto answer = client.quiet().expect<object_list>("GET", "/v1/peerings");
  if (!answer)
    return std::nullopt;
  std::vector<std::string> names;
  for (const auto& each : answer->value)
    names.push_back(text_at(each, "Name"));
  return names;
}

bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::any_of(names, [wanted = messages::folded(name)](const auto& each) {
    return messages::folded(each) == wanted;
  });
}

std::string name_suggestion(const std::string& name, const std::vector<std::string>& candidates) {
  const std::vector<std::string_view> views(candidates.begin(), candidates.end());
  const std::string nearest(messages::nearest_word(name, views));
  return nearest.empty() ? ""
                         : fmt::format(" Did you mean \"{}\"?", messages::in_one_line(nearest));
}

void warn_of_unknown_peers(const api_client& client, const std::set<std::string>& peers,
                           const terminal& with) {
  const auto known = peers.empty() ? std::nullopt : peering_names(client);
  if (!known)
    return;
  for (const auto& peer : peers) {
    if (!has_name(*known, peer))
      with.err(fmt::format("Warning: there is no peering \"{}\".{}\n", messages::in_one_line(peer),
                           name_suggestion(peer, *known)));
  }
}

}  // namespace troupe::gateway::cli
