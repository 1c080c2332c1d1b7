// Which token gets a client agent's last DNS results, and after how long, in virtual time.
#include <functional>
#include <map>

#include <gtest/gtest.h>

#include "actors/acl/told_access.hpp"
#include "gateway/dns/stale_fallback.hpp"

namespace troupe::gateway::dns::stale_cases {
namespace {

using namespace std::chrono_literals;
using actors::tokens::down_policy;
using messages::errc;

class dns_stale_fallback : public testing::Test {
 protected:
  void start(down_policy down) {
    actors::tokens::local_rules rules;
    rules.unix_now_ns = [this] { return now.time_since_epoch().count(); };
    acls = std::make_shared<actors::tokens::told_access>(
        rules, actors::tokens::client_acl_options{.enabled = true, .down = down});
    grant("t", "web");
    grant("u", "web");
    ASSERT_TRUE(tokens->set(actors::agent_token::dns, "t"));
    settings = {};
    settings.tokens = tokens;
    fallback.emplace(acls);
    fallback->review(settings, 1);
    epoch = fallback->begin("a", "t", settings, false).epoch;
    fallback->record("a", epoch, one_instance());
    ASSERT_TRUE(is_served());
  }
  void grant(const std::string& token, const std::string& service) {
    messages::AclRights rights;
    rights.set_known(true);
    rights.set_expiration_time((now + 1h).time_since_epoch().count());
    rights.add_sources()->set_rules("service \"" + service + R"(" { policy = "read" })");
    acls->set_rights(token, rights);
  }
  lookup_result one_instance() const {
    auto rows = std::make_shared<findings>();
    rows->instances.push_back(std::make_shared<instance>());
    return {rows, now};
  }
  void lose_servers() { acls->set_status("t", actors::tokens::token_status::unreachable); }
  bool is_served() { return fallback->find("a", settings, now) != nullptr; }

  std::shared_ptr<actors::agent_tokens> tokens = std::make_shared<actors::agent_tokens>();
  std::shared_ptr<actors::tokens::told_access> acls;
  dns_settings settings;
  stale_fallback::time_point now{1h};
  std::optional<stale_fallback> fallback;
  std::uint64_t epoch = 0;
};

TEST_F(dns_stale_fallback, follows_the_down_policy) {
  for (const auto down : {down_policy::extend_cache, down_policy::allow, down_policy::deny}) {
    start(down);
    lose_servers();
    EXPECT_EQ(is_served(), down != down_policy::deny);
  }
}

TEST_F(dns_stale_fallback, serves_nothing_from_before_a_change_even_if_it_arrives_later) {
  const std::map<std::string, std::function<void()>> changes = {
      {"revoked", [&] { acls->set_rights("t", {}); }},
      {"narrowed", [&] { grant("t", "db"); }},
      {"replaced", [&] { ASSERT_TRUE(tokens->set(actors::agent_token::dns, "u")); }},
      {"expired", [&] { now += 1h; }},
      {"only_passing", [&] { settings.only_passing = true; }},
      {"allow_stale", [&] { settings.allow_stale = false; }},
      {"cluster", [&] { fallback->review(settings, 2); }}};
  for (const auto down : {down_policy::extend_cache, down_policy::allow}) {
    for (const auto& [name, change] : changes) {
      start(down);
      change();
      EXPECT_FALSE(is_served()) << name;
      fallback->record("a", epoch, one_instance());
      lose_servers();
      EXPECT_FALSE(is_served()) << name;
    }
  }
}

TEST_F(dns_stale_fallback, shortens_the_wait_while_lookups_fail) {
  start(down_policy::extend_cache);
  const auto wait = [&](const char* key, bool is_out_of_touch) {
    return fallback->begin(key, "t", settings, is_out_of_touch).timeout;
  };
  EXPECT_EQ(wait("a", true), 750ms) << "servers without a leader may respond";
  fallback->record_failure("a", {errc::timed_out, {}}, now);
  EXPECT_EQ(wait("a", false), 50ms);
  EXPECT_EQ(wait("b", false), 750ms) << "it may be in another datacenter";
  EXPECT_EQ(wait("b", true), 50ms);
  fallback->record("a", epoch, one_instance());
  EXPECT_EQ(wait("a", true), 750ms);
}

}  // namespace
}  // namespace troupe::gateway::dns::stale_cases
