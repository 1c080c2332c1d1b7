#include "actors/cluster_view/history/stake.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::history::stake_cases {
namespace {

const settings no_acls;
const settings default_allow{.acls_enabled = true};
const settings default_deny{.acls_enabled = true, .acls_deny = true};
const messages::access_rule_facts policy{.has_policies = true};
const messages::access_rule_facts grant{.has_intentions = true};
const messages::access_rule_facts denial{.has_intentions = true, .has_denials = true};

stake cluster_with(const settings& server, const messages::access_rule_facts& rules = {}) {
  return stake_of({.has_data = true, .rules = rules, .log = {}}, server);
}

bool needs_operator(const stake& before, const stake& after, bool is_copy, const settings& agent) {
  return !hold_cause(before, after, is_copy, agent).empty();
}

bool holds_back(const stake& before, const stake& after, const settings& agent = {}) {
  return needs_operator(before, after, false, agent);
}

TEST(stake, keys_hold_an_agent_back_only_if_a_setting_says_so) {
  const settings keeps{.disposable_data = false};
  const auto plain = cluster_with(no_acls);
  EXPECT_FALSE(holds_back(plain, plain));
  EXPECT_FALSE(needs_operator(plain, plain, true, {}));
  EXPECT_TRUE(holds_back(cluster_with(keeps), plain));
  EXPECT_TRUE(holds_back(plain, plain, keeps));
  EXPECT_FALSE(holds_back(stake_of({.has_data = false, .rules = {}, .log = {}}, keeps), plain));
}

TEST(stake, acls_hold_an_agent_back_unless_the_successor_denies_by_default_and_is_no_copy) {
  for (const auto& before : {cluster_with(default_deny), cluster_with(default_allow, policy)}) {
    EXPECT_FALSE(holds_back(before, cluster_with(default_deny)));
    EXPECT_TRUE(needs_operator(before, cluster_with(default_deny), true, {}));
    EXPECT_TRUE(holds_back(before, cluster_with(default_allow, policy)));
    EXPECT_TRUE(holds_back(before, cluster_with({.acls_deny = true})));
  }
  EXPECT_FALSE(holds_back(cluster_with(default_allow), cluster_with(no_acls)));
  EXPECT_FALSE(holds_back(cluster_with(no_acls, policy), cluster_with(no_acls)));
}

TEST(stake, a_denying_intention_holds_an_agent_back_unless_it_would_deny_every_caller) {
  const auto plain = cluster_with(no_acls);
  const auto locked = cluster_with(default_deny, denial);
  EXPECT_FALSE(holds_back(cluster_with(no_acls, grant), plain));
  EXPECT_TRUE(holds_back(cluster_with(no_acls, denial), plain));
  EXPECT_FALSE(holds_back(cluster_with(no_acls, denial), plain, {.intentions_allow = false}));
  EXPECT_FALSE(holds_back(cluster_with(no_acls, denial), plain, {.uses_intentions = false}));
  EXPECT_FALSE(holds_back(locked, cluster_with(default_deny)));
  EXPECT_TRUE(holds_back(locked, cluster_with(default_deny), {.intentions_allow = true}));
  EXPECT_TRUE(holds_back(locked, cluster_with(default_deny, grant)));
}

TEST(stake, a_copy_may_have_a_grant_that_was_revoked) {
  EXPECT_TRUE(needs_operator(cluster_with(no_acls), cluster_with(no_acls, grant), true,
                             {.intentions_allow = false}));
}

TEST(stake, an_older_release_and_an_unknown_code_hold_an_agent_back) {
  for (const unsigned code : {0U, 3U, 5U, 256U}) {
    EXPECT_TRUE(holds_back(decode_stake(code), cluster_with(default_deny))) << code;
    EXPECT_TRUE(holds_back(cluster_with(default_deny), decode_stake(code))) << code;
  }
  EXPECT_FALSE(holds_back(decode_stake(1), decode_stake(0)));
}

TEST(stake, keeps_the_codes_of_0_13_0_and_survives_its_encoding) {
  EXPECT_EQ(encode_stake(stake_of({.has_data = false, .rules = {}, .log = {}}, no_acls)), 1U);
  EXPECT_EQ(encode_stake(cluster_with({.disposable_data = true})), 2U);
  for (const auto& server : {no_acls, default_allow, default_deny, {.disposable_data = false}}) {
    for (const auto& rules : {{}, policy, grant, denial}) {
      const auto code = encode_stake(cluster_with(server, rules));
      EXPECT_TRUE(code == 0 || code > 2);
      EXPECT_EQ(decode_stake(code), cluster_with(server, rules));
    }
  }
}

}  // namespace
}  // namespace troupe::actors::history::stake_cases
