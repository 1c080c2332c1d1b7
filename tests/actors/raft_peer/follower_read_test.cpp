// A follower's raft_peer passes on the leader's read index: real actors of one server, whose leader
// is played.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/raft_peer/raft_group.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "tests/support/played_actor.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::actors::raft::follower_read_cases {
namespace {

using namespace std::chrono_literals;

class follower_read : public testing::Test {
 protected:
  follower_read() {
    auto opened = storage::data_directory::open(directory_.path());
    EXPECT_TRUE(opened);
    data_.emplace(std::move(*opened));
    auto disk = open_raft_storage(*data_, {.map_bytes = 1 << 28});
    EXPECT_TRUE(disk);
    leader_ = system_->spawn([this] {
      return tests::played<raft_peer_actor>([this](const m::ReadIndexQuery&) {
        m::ReadIndexReply reply;
        reply.set_index(leaders_index);
        return reply;
      });
    });
    node_context node{&*system_};
    raft_settings needs;
    needs.threads = &*threads_;
    needs.storage = std::move(*disk);
    needs.options.self = {"s1"};
    for (const char* id : {"s1", "s2", "s3"})
      needs.options.configuration.add_servers()->set_id(id);
    needs.options.election_timeout_min = 60s;  // it follows, however long the test takes
    needs.options.election_timeout_max = 61s;
    node.leads = &leads;
    node.hold_timeout = 300ms;
    needs.send_to_server = [](m::RaftMessage&&) {};
    node.find_server = [this](const std::string&) {
      return std::optional<distant_raft_peer_actor>(leader_);
    };
    group_ = *raft::start(node, std::move(needs));
  }
  ~follower_read() override {
    caf::anon_send_exit(group_.peer, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(leader_, caf::exit_reason::user_shutdown);
    group_ = {};
    leader_ = nullptr;
    system_->await_all_actors_done();
    threads_.reset();
    system_.reset();
  }

  // The leader has committed this entry. An equal value changes nothing in the state.
  void set_a(std::uint64_t index, const std::string& value, std::uint64_t term = 1) {
    m::Command command;
    command.mutable_kv()->mutable_entry()->set_key("a");
    command.mutable_kv()->mutable_entry()->set_value(value);
    m::RaftMessage message;
    message.set_from("s2");
    message.set_to("s1");
    auto& append = *message.mutable_append_entries();
    append.set_term(leaders_term);
    append.set_prev_log_index(index - 1);
    append.set_prev_log_term(index == 1 ? 0 : 1);
    append.set_leader_commit(index);
    auto& entry = *append.add_entries();
    entry.set_index(index);
    entry.set_term(term);
    entry.set_data(command.SerializeAsString());
    caf::anon_send(group_.peer, message);
  }

  messages::result<m::ReadIndexReply> read_index(std::chrono::milliseconds limit = 10s) {
    caf::scoped_actor self{*system_};
    messages::result<m::ReadIndexReply> outcome = messages::failure{};
    self->request(group_.peer, limit, m::ReadIndexQuery{})
        .receive([&](const m::ReadIndexReply& reply) { outcome = reply; },
                 [&](const caf::error& why) { outcome = from_caf(why); });
    return outcome;
  }

  // A sync on a busy disk can outlast hold_timeout.
  messages::result<m::ReadIndexReply> catch_up() {
    const auto deadline = std::chrono::steady_clock::now() + 30s;
    auto outcome = read_index();
    while (!outcome && outcome.error().code == m::errc::timed_out &&
           std::chrono::steady_clock::now() < deadline)
      outcome = read_index();
    return outcome;
  }

  std::atomic<std::uint64_t> leaders_index{1};
  std::uint64_t leaders_term = 1;
  leadership leads;

 private:
  tests::temporary_directory directory_;
  std::optional<storage::data_directory> data_;
  caf::actor_system_config config_;
  std::optional<caf::actor_system> system_{std::in_place, config_};
  std::optional<raft_threads> threads_{std::in_place, *system_};
  distant_raft_peer_actor leader_;
  raft_group group_;
};

TEST_F(follower_read, is_answered_once_the_index_is_applied_here_though_it_changes_nothing) {
  set_a(1, "1");
  ASSERT_TRUE(read_index());
  EXPECT_EQ(leads.applied_index(), 1U);
  leaders_index = 2;
  EXPECT_FALSE(read_index(50ms));
  set_a(2, "1");
  const auto answer = read_index();
  ASSERT_TRUE(answer) << answer.error().detail;
  EXPECT_EQ(answer->index(), 2U);
  EXPECT_EQ(leads.applied_index(), 2U);
}

TEST_F(follower_read, state_is_current_only_once_the_leader_has_committed_in_its_own_term) {
  leaders_term = 2;
  set_a(1, "1");
  ASSERT_TRUE(catch_up() && catch_up());  // the state's age is published after the first
  EXPECT_TRUE(is_outdated(leads));
  const auto before = leads.last_contact();
  leaders_index = 2;
  set_a(2, "2", 2);
  ASSERT_TRUE(catch_up() && catch_up());
  EXPECT_LT(leads.last_contact(), before);
}

TEST_F(follower_read, is_given_up_if_the_index_is_never_applied) {
  set_a(1, "1");
  leaders_index = 2;
  const auto answer = read_index();
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, messages::errc::timed_out);
  EXPECT_EQ(answer.error().detail, "timed out waiting for the state to catch up");
}

}  // namespace
}  // namespace troupe::actors::raft::follower_read_cases
