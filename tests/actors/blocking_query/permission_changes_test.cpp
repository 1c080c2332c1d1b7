// Blocking queries while permissions change without any write, as in a secondary datacenter.
#include <map>
#include <mutex>

#include "actors/acl/requests.hpp"
#include "actors/runtime/outside.hpp"
#include "tests/actors/blocking_query/reader_world.hpp"

namespace troupe::actors::reads::permission_changes_cases {
namespace {

using namespace std::chrono_literals;

class fake_tokens final : public access_control {
 public:
  m::result<caller_ptr> find(const m::RequestContext& context) override {
    const std::lock_guard lock(mutex_);
    ++lookups;
    const auto who = callers_[context.token()];
    if (!who || (who->expires_at_ns != 0 && who->expires_at_ns <= unix_now_ns()))
      return unknown_token(true);
    return who;
  }
  void complete(const m::RequestContext& context, m::AclRights& rights) override {
    rights.set_known(static_cast<bool>(find(context)));
  }
  void set(const std::string& secret, caller who) {
    {
      const std::lock_guard lock(mutex_);
      callers_[secret] = std::make_shared<const caller>(std::move(who));
    }
    notify_changed();
  }

  std::atomic<int> lookups = 0;

 private:
  std::mutex mutex_;
  std::map<std::string, caller_ptr> callers_;
};

caller reader_of(const std::string& prefix, std::int64_t expires_at_ns = 0) {
  caller who{"accessor", m::acl::permissions(false), expires_at_ns, "reads " + prefix};
  who.may.add({"policy", {{resource::key, prefix, true, access::read}}});
  return who;
}

m::RequestContext with_token(const std::string& secret) {
  m::RequestContext context;
  context.set_token(secret);
  return context;
}

class permission_changes : public ::testing::Test {
 protected:
  permission_changes() {
    tokens_->set("t", reader_of("a"));
    tokens_->set("", reader_of(""));  // for settle()
    world_.put("b", "1");
    index_ = world_.put("a", "1");
  }
  template <class Request>
  Request blocking() const {
    Request request;
    *request.mutable_context() = with_token("t");
    request.mutable_options()->set_min_index(index_);
    return request;
  }

  std::shared_ptr<fake_tokens> tokens_ = std::make_shared<fake_tokens>();
  reader_world world_{tokens_};
  std::uint64_t index_ = 0;
};

TEST_F(permission_changes, a_grant_returns_a_list_but_not_a_key_that_stays_readable) {
  auto get = blocking<m::KvGet>();
  get.set_key("a");
  auto one = world_.ask(get);
  auto list = world_.ask(blocking<m::KvKeys>());
  world_.settle();
  tokens_->set("t", reader_of(""));
  const auto keys = world_.answer_of<m::KvKeyNames>(list);
  ASSERT_TRUE(keys);
  EXPECT_EQ(keys->keys_size(), 2);
  const auto written = world_.put("a", "2");
  const auto entry = world_.answer_of<m::KvEntries>(one);
  ASSERT_TRUE(entry);
  EXPECT_EQ(entry->meta().index(), written);
}

TEST_F(permission_changes, expiry_ends_queries_without_a_notification) {
  tokens_->set("t", reader_of("a", unix_now_ns() + std::chrono::nanoseconds(200ms).count()));
  const auto keys = world_.answer_of<m::KvKeyNames>(world_.ask(blocking<m::KvKeys>()));
  ASSERT_FALSE(keys);
  EXPECT_EQ(keys.error().detail, "ACL not found");
}

TEST_F(permission_changes, a_rights_query_returns_when_its_token_becomes_invalid) {
  auto waiting = world_.ask(blocking<m::AclRightsQuery>());
  world_.settle();
  tokens_->set("t", reader_of("a", 1));
  const auto rights = world_.answer_of<m::AclRights>(waiting);
  ASSERT_TRUE(rights);
  EXPECT_FALSE(rights->known());
}

TEST_F(permission_changes, a_stream_notices_a_change_between_two_requests) {
  auto request = blocking<m::KvNewsQuery>();
  request.mutable_options()->mutable_follow()->set_rights(
      caller_state::of(tokens_->find(request.context())).fingerprint);
  tokens_->set("t", reader_of("b"));
  const auto news = world_.answer_of<m::KvNews>(world_.ask(request));
  ASSERT_TRUE(news);
  EXPECT_TRUE(news->is_whole());
  ASSERT_EQ(news->entries_size(), 1);
  EXPECT_EQ(news->entries(0).key(), "b");
  EXPECT_NE(news->meta().position().rights(), request.options().follow().rights());
}

TEST_F(permission_changes, a_node_reads_its_own_rows_and_not_those_of_a_node_whose_id_matches) {
  world_.apply(
      R"(register { id: "abcdef00-0000-0000-0000-000000000000" node: "n1" address: "127.0.0.1"
      service { id: "web" service: "web" } checks { node: "n1" check_id: "c" status: "passing" } })");
  const auto rows_seen = [&](const std::string& own, const std::string& wanted) {
    auto who = reader_of("a");
    who.reads_node = own;
    tokens_->set("t", std::move(who));
    m::NodeServicesQuery services;
    m::NodeChecksQuery checks;
    *services.mutable_context() = *checks.mutable_context() = with_token("t");
    services.set_node(wanted);
    checks.set_node(wanted);
    return world_.answer_of<m::NodeServices>(world_.ask(services))->services_size() +
           world_.answer_of<m::HealthChecks>(world_.ask(checks))->checks_size();
  };
  EXPECT_EQ(rows_seen("n1", "n1"), 2);
  EXPECT_EQ(rows_seen("n2", "n1"), 0);
  EXPECT_EQ(rows_seen("abcd", "abcd"), 0);
}

TEST(waiting_callers, resolves_each_token_once_and_wakes_only_the_changed_one) {
  fake_tokens tokens;
  waiting_callers callers;
  std::vector<waiting_callers::topic_ptr> held;
  for (std::uint64_t query = 0; query < 1000; ++query) {
    auto context = with_token(std::to_string(query % 100));
    context.set_ticket(query);
    tokens.set(context.token(), reader_of("a"));
    held.push_back(callers.add(context, caller_state::of(tokens.find(context))));
  }
  const time_point now(1h);
  EXPECT_FALSE(callers.due(now, 0));
  tokens.set("99", reader_of("b"));
  tokens.lookups = 0;
  callers.permissions_changed();
  EXPECT_TRUE(callers.check(tokens, now).empty());
  ASSERT_EQ(callers.due(now, 0), now) << "a pass takes several turns";
  EXPECT_EQ(callers.check(tokens, now), std::vector{*held[99]});
  EXPECT_EQ(tokens.lookups, 100);
  EXPECT_FALSE(callers.due(now, 0));
  callers.permissions_changed();
  EXPECT_GT(callers.due(now, 0), now) << "passes are spaced out";
  held.clear();
  while (callers.due(now + 1s, 0))
    callers.check(tokens, now + 1s);
  EXPECT_EQ(callers.size(), 0U);
}

TEST(waiting_callers, wakes_a_query_that_began_during_a_change_that_was_undone) {
  fake_tokens tokens;
  waiting_callers callers;
  const auto context = with_token("t");
  waiting_callers::topic_ptr topic;
  for (const auto* prefix : {"a", "b"}) {
    tokens.set("t", reader_of(prefix));
    topic = callers.add(context, caller_state::of(tokens.find(context)));
  }
  tokens.set("t", reader_of("a"));
  EXPECT_EQ(callers.check(tokens, {}), std::vector{*topic});
}

}  // namespace
}  // namespace troupe::actors::reads::permission_changes_cases
