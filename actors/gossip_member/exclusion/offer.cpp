#include "actors/gossip_member/exclusion/offer.hpp"

#include <string_view>
#include <utility>

#include "actors/gossip_member/exclusion/observer_ring.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::actors::gossip::exclusion {

namespace {

std::optional<messages::exclusion_timing> parse_offer(std::string_view text) {
  const auto slash = text.find('/');
  if (slash == std::string_view::npos)
    return std::nullopt;
  const auto interval = messages::parse_go_duration(text.substr(0, slash));
  const auto timeout = messages::parse_go_duration(text.substr(slash + 1));
  if (!interval || !timeout || !messages::check_exclusion_timing({*interval, *timeout}))
    return std::nullopt;
  return messages::exclusion_timing{*interval, *timeout};
}

}  // namespace

std::optional<messages::exclusion_timing> offer_of(const std::vector<serf::member>& servers) {
  std::optional<messages::exclusion_timing> slowest;
  for (const auto& each : servers) {
    const auto tag = each.tags.find(offer_tag);
    const auto offer = tag == each.tags.end() ? std::nullopt : parse_offer(tag->second);
    if (offer && (!slowest || offer->timeout > slowest->timeout))
      slowest = offer;
  }
  return slowest;
}

std::optional<messages::exclusion_timing> apply_options(
    const messages::exclusion_options& options,
    const std::optional<messages::exclusion_timing>& offer, serf::tag_map& tags) {
  tags.erase(observer_tag);
  tags.erase(offer_tag);
  if (!options.enabled.value_or(offer || options.is_default))
    return std::nullopt;
  tags[observer_tag] = observer_version;
  if (options.is_default)
    tags[offer_tag] = messages::to_go_duration(options.timing.probe_interval) + "/" +
                      messages::to_go_duration(options.timing.timeout);
  return options.has_own_timing ? options.timing : offer.value_or(options.timing);
}

}  // namespace troupe::actors::gossip::exclusion
