// The actor over a real state, in virtual time.
#include <deque>
#include <optional>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/kv_shard/key_expirer_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "messages/limits/kv.hpp"
#include "storage/change_set.hpp"
#include "tests/storage/replica.hpp"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::expiry {
namespace {

using namespace std::chrono_literals;

class key_expirer : public ::testing::Test {
 protected:
  key_expirer() {
    raft_ = world_.system.spawn([this] {
      return tests::played<raft_peer_actor>(
          [this](const m::Propose& request) -> caf::result<m::CommandResult> {
            proposals_.push_back(request.command());
            if (has_no_leader_)
              return to_caf({m::errc::no_leader, "No cluster leader"});
            if (before_next_) {
              store_.run(*before_next_);
              before_next_.reset();
            }
            return store_.run(request.command()).result;
          },
          [](const m::SubscribeToLeadership&) {});
    });
    state_machine_ = world_.system.spawn(
        [] { return tests::played<state_machine_actor>([](const m::SubscribeToChanges&) {}); });
    expirer_ = start({.system = &world_.system,
                      .unix_now_ns = [this] { return unix_now_ns(); },
                      .state = &store_.machine().state(),
                      .raft_peer = tests::as_raft_peer(raft_),
                      .state_machine = state_machine_});
    world_.run();
  }
  ~key_expirer() override {
    for (const auto& each :
         {caf::actor_cast<caf::actor>(expirer_), caf::actor_cast<caf::actor>(raft_),
          caf::actor_cast<caf::actor>(state_machine_)})
      caf::anon_send_exit(each, caf::exit_reason::user_shutdown);
    world_.run();
  }

  std::int64_t unix_now_ns() {
    constexpr std::chrono::nanoseconds since_1970 = 500'000h;
    return (since_1970 + world_.time().clock().now().time_since_epoch()).count();
  }
  static m::Command write(const std::string& key, std::chrono::nanoseconds ttl) {
    auto command = storage::tests::put(key, "1");
    command.mutable_kv()->set_ttl(ttl.count());
    return command;
  }
  void put(const std::string& key, std::chrono::nanoseconds ttl) {
    store_.written_at_ms = unix_now_ns() / 1'000'000;
    store_.run(write(key, ttl));
    m::ChangeSet change;
    change.set_index(store_.index());
    change.add_topics(storage::topics::key_ends);
    change.add_topics(storage::topics::kv(key));
    caf::anon_send(expirer_, std::move(change));
    world_.run();
  }
  void lead(bool leads, std::uint64_t term) {
    tests::send_leadership(expirer_, leads, term);
    world_.run();
  }
  std::vector<std::string> keys() const { return store_.keys(""); }

  storage::tests::temporary_directory directory_;
  storage::tests::replica store_{directory_.path()};
  tests::virtual_system world_;
  std::deque<m::Command> proposals_;
  bool has_no_leader_ = false;
  std::optional<m::Command> before_next_;  // that somebody else writes first
  raft_peer_actor raft_;
  state_machine_actor state_machine_;
  key_expirer_actor expirer_;
};

using names = std::vector<std::string>;

TEST_F(key_expirer, deletes_each_key_at_its_end) {
  lead(true, 1);
  put("a", 30s);
  put("b", 10s);
  store_.run(storage::tests::put("c", "1"));
  world_.advance(9999ms);
  EXPECT_EQ(keys(), (names{"a", "b", "c"}));
  world_.advance(2ms);
  EXPECT_EQ(keys(), (names{"a", "c"}));
  world_.advance(20s);
  EXPECT_EQ(keys(), names{"c"});
  EXPECT_EQ(proposals_.size(), 2U);
}

TEST_F(key_expirer, leaves_what_was_written_in_the_last_moment) {
  lead(true, 1);
  put("a", 10s);
  before_next_ = write("a", 30s);
  world_.advance(10s + 1ms);
  EXPECT_EQ(keys(), names{"a"});
}

TEST_F(key_expirer, deletes_nothing_where_another_leads_and_all_that_is_over_once_it_leads) {
  for (int i = 0; i < 1000; ++i)
    put("k" + std::to_string(i), 10s);
  put("later", 1h);
  world_.advance(10min);
  EXPECT_TRUE(proposals_.empty());
  lead(true, 2);
  EXPECT_EQ(keys(), names{"later"});
  EXPECT_EQ(proposals_.size(), 1000U) << "each once";
}

TEST_F(key_expirer, tries_again_what_the_log_did_not_take) {
  lead(true, 1);
  has_no_leader_ = true;
  put("a", 10s);
  world_.advance(11s);
  EXPECT_EQ(keys(), names{"a"});
  EXPECT_FALSE(proposals_.empty());
  has_no_leader_ = false;
  world_.advance(m::limits::key_end_retry_max);
  EXPECT_EQ(keys(), names());
}

}  // namespace
}  // namespace troupe::actors::expiry
