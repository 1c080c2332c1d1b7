// A client agent's access control in virtual time, against servers that are played here.
#include "actors/acl/token_resolver.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::tokens {
namespace {

using namespace std::chrono_literals;
using messages::errc;

class client_acls : public testing::Test {
 protected:
  client_acls() {
    own.unix_now_ns = [this] { return now.time_since_epoch().count(); };
    rights.set_known(true);
    rights.mutable_meta()->set_index(5);
    rights.add_sources()->set_rules(R"(service "web" { policy = "write" })");
    rights.mutable_settings()->set_enabled(true);
    rights.mutable_settings()->set_enforce(true);
  }
  void start() {
    told = std::make_shared<told_access>(own, options);
    resolver = std::make_unique<token_resolver>(told, std::minstd_rand(1));
    pass(0s);
  }
  void start_with_token() {
    start();
    resolve("t");
    respond("t");
  }
  void collect() {
    const auto output = resolver->take_output();
    for (const auto& query : output.queries)
      sent[query.context().token()] = query;
    for (const auto& then : output.ready)
      then();
  }
  void resolve(const std::string& secret) {
    resolver->resolve(
        secret, [this] { ++released; }, now);
    collect();
  }
  void respond(const std::string& secret) {
    resolver->on_response(sent.at(secret).context().ticket(), rights, now);
    collect();
  }
  void fail(const std::string& secret, errc code = errc::no_leader) {
    resolver->on_failure(sent.at(secret).context().ticket(), {code, {}}, now);
    collect();
  }
  void pass(std::chrono::nanoseconds time) {
    resolver->tick(now += time);
    collect();
  }
  bool may_write(const std::string& service, const access_rules& by = nullptr) const {
    messages::RequestContext context;
    context.set_token("t");
    return authorize(by ? by : told, context, resource::service, service, access::write)
        .has_value();
  }

  local_rules own;
  client_acl_options options;
  messages::AclRights rights;
  token_resolver::time_point now{1h};
  std::shared_ptr<told_access> told;
  std::unique_ptr<token_resolver> resolver;
  std::map<std::string, messages::AclRightsQuery> sent;
  int released = 0;
};

TEST_F(client_acls, servers_without_settings_leave_the_configuration_in_effect) {
  rights.clear_settings();
  start_with_token();
  EXPECT_TRUE(may_write("db"));
  EXPECT_FALSE(told->needs_resolution("other"));
}

TEST_F(client_acls, an_own_deny_is_never_weakened) {
  options.enabled = true;
  own.allows_otherwise = false;
  for (const bool enabled : {true, false}) {
    auto& settings = *rights.mutable_settings();
    settings.set_enabled(enabled);
    settings.set_default_allow(true);
    settings.set_enforce(false);
    settings.set_tokenless_agents(true);
    start_with_token();
    EXPECT_TRUE(may_write("web"));
    EXPECT_FALSE(may_write("db"));
    EXPECT_FALSE(may_write("db", told->for_registry()));
  }
}

TEST_F(client_acls, servers_that_do_not_enforce_make_it_record_refusals) {
  rights.mutable_settings()->set_enforce(false);
  start_with_token();
  EXPECT_TRUE(may_write("db"));
  EXPECT_EQ(told->refusals().refusals_size(), 1);
}

TEST_F(client_acls, tokenless_mode_spares_only_the_registry_and_only_while_it_lasts) {
  for (const bool enabled : {true, false}) {
    options.enabled = enabled;
    rights.mutable_settings()->set_tokenless_agents(true);
    start_with_token();
    const auto registry = told->for_registry();
    EXPECT_TRUE(may_write("db", registry));
    EXPECT_FALSE(may_write("db"));
    rights.mutable_settings()->set_tokenless_agents(false);
    respond("");
    EXPECT_FALSE(may_write("db", registry));
  }
}

TEST_F(client_acls, a_change_under_the_same_index_notifies_once) {
  start_with_token();
  int notified = 0;
  const auto subscription = told->subscribe([&] { ++notified; });
  rights.clear_sources();
  respond("t");
  pass(1s);
  respond("t");
  EXPECT_EQ(notified, 1);
  EXPECT_FALSE(may_write("web"));
}

TEST_F(client_acls, the_down_policy_applies_after_token_ttl_and_until_a_response) {
  for (const auto down : {down_policy::deny, down_policy::allow, down_policy::extend_cache}) {
    options.down = down;
    start_with_token();
    fail("t");
    pass(29s);
    EXPECT_TRUE(may_write("web"));
    EXPECT_FALSE(may_write("db"));
    pass(1s);
    EXPECT_EQ(may_write("web"), down != down_policy::deny);
    EXPECT_EQ(may_write("db"), down == down_policy::allow);
    respond("t");
    EXPECT_TRUE(may_write("web"));
    EXPECT_FALSE(may_write("db"));
  }
}

TEST_F(client_acls, a_rate_limit_is_no_outage) {
  options.down = down_policy::allow;
  start_with_token();
  fail("t", errc::too_many_requests);
  pass(1min);
  EXPECT_FALSE(may_write("db"));
}

TEST_F(client_acls, an_outage_revives_no_deleted_or_expired_token) {
  options.down = down_policy::allow;
  for (const bool exists : {true, false}) {
    rights.set_known(exists);
    rights.set_expiration_time(own.unix_now_ns() + 1);
    start_with_token();
    resolve("t");
    fail("t");
    pass(1min);
    EXPECT_FALSE(may_write("web"));
  }
}

TEST_F(client_acls, the_leader_is_asked_about_a_token_that_a_follower_lacks) {
  rights.set_known(false);
  rights.mutable_meta()->set_known_leader(true);
  start_with_token();
  EXPECT_EQ(released, 0);
  EXPECT_NE(sent.at("t").options().consistency(), messages::STALE);
  rights.set_known(true);
  respond("t");
  EXPECT_EQ(released, 1);
  EXPECT_TRUE(may_write("web"));
}

TEST_F(client_acls, a_token_is_followed_while_it_is_used_whatever_invalid_ones_arrive) {
  start_with_token();
  rights.set_known(false);
  for (std::size_t i = 0; i < token_resolver::tokens_max; ++i) {
    resolve(std::to_string(i));
    respond(std::to_string(i));
  }
  EXPECT_TRUE(may_write("web"));
  pass(100h);
  EXPECT_TRUE(may_write("web"));
  pass(1s);
  pass(100h);
  EXPECT_TRUE(told->needs_resolution("t"));
}

}  // namespace
}  // namespace troupe::actors::tokens
