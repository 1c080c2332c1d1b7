#include "actors/gossip_member/exclusion/offer.hpp"

#include <gtest/gtest.h>

#include "actors/gossip_member/exclusion/observer_ring.hpp"

namespace troupe::actors::gossip::exclusion::offer_cases {
namespace {

using namespace std::chrono_literals;
using messages::exclusion_timing;

std::optional<exclusion_timing> offer_in(const std::vector<std::string>& values) {
  std::vector<serf::member> servers(1);
  for (const auto& each : values)
    servers.emplace_back().tags[offer_tag] = each;
  return offer_of(servers);
}

TEST(exclusion_offer, is_the_slowest_valid_one) {
  EXPECT_EQ(offer_in({"300ms/750ms", "500ms/5s", "1s/2s"}), (exclusion_timing{500ms, 5s}));
  EXPECT_FALSE(offer_in({"", "1", "/", "1s/", "0s/0s", "-1s/5s", "1s/1s", "1s/9999h", "1s/2s/3s"}));
}

TEST(exclusion_offer, yields_to_an_agents_own_settings) {
  const exclusion_timing offer{1s, 5s};
  serf::tag_map tags;
  EXPECT_EQ(apply_options({.enabled = {}, .has_own_timing = false}, offer, tags), offer);
  EXPECT_EQ(tags, (serf::tag_map{{observer_tag, observer_version}}));
  EXPECT_EQ(apply_options({.enabled = {}}, offer, tags), exclusion_timing{});
  EXPECT_FALSE(apply_options({.enabled = false, .is_default = true}, offer, tags));
  EXPECT_TRUE(tags.empty());
  EXPECT_FALSE(apply_options({.enabled = {}}, std::nullopt, tags));
}

TEST(exclusion_offer, comes_only_from_the_default_of_the_state) {
  serf::tag_map tags;
  EXPECT_TRUE(apply_options({.enabled = true}, std::nullopt, tags));
  EXPECT_FALSE(tags.contains(offer_tag));
  EXPECT_TRUE(apply_options({.enabled = {}, .is_default = true}, std::nullopt, tags));
  EXPECT_EQ(tags[offer_tag], "300ms/750ms");
}

}  // namespace
}  // namespace troupe::actors::gossip::exclusion::offer_cases
