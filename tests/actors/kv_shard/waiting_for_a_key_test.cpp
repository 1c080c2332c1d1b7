// The state machine tells of a key only if somebody waits for one: a reader that begins to wait
// just when the key is written must not miss it.
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/kv_shard/kv_shard_actor.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/raft_peer/raft_group.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "tests/support/temporary_directory.hpp"

namespace troupe::actors::reads::waiting_for_a_key_cases {
namespace {

using namespace std::chrono_literals;

class waiting_for_a_key : public testing::Test {
 protected:
  waiting_for_a_key() {
    auto opened = storage::data_directory::open(directory_.path());
    EXPECT_TRUE(opened);
    data_.emplace(std::move(*opened));
    auto disk = raft::open_raft_storage(*data_, {.map_bytes = 1 << 28});
    EXPECT_TRUE(disk);
    node_context node{&*system_};
    raft::raft_settings needs;
    needs.threads = &*threads_;
    needs.storage = *disk;
    needs.options.self = {"s1"};
    needs.options.configuration.add_servers()->set_id("s1");
    needs.options.heartbeat_interval = 20ms;
    needs.options.election_timeout_min = 100ms;
    needs.options.election_timeout_max = 200ms;
    node.leads = &leads_;
    node.watchers = &watchers_;
    needs.send_to_server = [](m::RaftMessage&&) {};
    group_ = *raft::start(node, std::move(needs));
    home_->start();
    node.state = &disk->machine->state();
    node.raft_peer = group_.peer;
    node.state_machine = group_.state_machine;
    shard_ = spawn_kv_shard(node.on(*home_), {});
  }
  ~waiting_for_a_key() override {
    caf::anon_send_exit(shard_, caf::exit_reason::user_shutdown);
    caf::scoped_actor {
      *system_
      } -> wait_for(shard_);  // it reads what the group owns
    caf::anon_send_exit(group_.peer, caf::exit_reason::user_shutdown);
    shard_ = nullptr;
    group_ = {};
    system_->await_all_actors_done();
    threads_.reset();
    home_.reset();
    system_.reset();
  }

  static m::Propose set(const std::string& value) {
    m::Propose request;
    auto& entry = *request.mutable_command()->mutable_kv()->mutable_entry();
    entry.set_key("a");
    entry.set_value(value);
    return request;
  }

  key_watchers watchers_;
  leadership leads_;
  tests::temporary_directory directory_;
  std::optional<storage::data_directory> data_;
  caf::actor_system_config config_;
  std::optional<caf::actor_system> system_{std::in_place, config_};
  std::optional<raft::raft_threads> threads_{std::in_place, *system_};
  std::optional<io_thread> home_{std::in_place, *system_};
  raft::raft_group group_;
  kv_shard_actor shard_;
};

TEST_F(waiting_for_a_key, misses_no_write_however_close) {
  caf::scoped_actor self{*system_};
  std::uint64_t index = 0;
  const auto write = [&](int n) { return self->request(group_.peer, 10s, set(std::to_string(n))); };
  const auto written = [&](const m::CommandResult& done) { index = done.index(); };
  const auto failed = [&](const caf::error& why) { ADD_FAILURE() << from_caf(why).detail; };
  write(0).receive(written, failed);
  for (int n = 1; n <= 3000 && !HasFailure(); ++n) {
    m::KvGet get;
    get.set_key("a");
    get.mutable_options()->set_min_index(index);
    get.mutable_options()->set_wait_ms(60'000);
    auto written_now = write(n);
    // Later and later into the write, which takes some tens of microseconds.
    const auto until = std::chrono::steady_clock::now() + n % 100 * 1us;
    while (std::chrono::steady_clock::now() < until) {
    }
    self->request(shard_, 10s, get)
        .receive(
            [&](const m::KvEntries& found) {
              EXPECT_EQ(found.entries(0).value(), std::to_string(n));
            },
            failed);
    written_now.receive(written, failed);
    if (n % 3 == 0)  // told of this one, the reader finds that nobody waits any more
      write(-n).receive(written, failed);
  }
}

}  // namespace
}  // namespace troupe::actors::reads::waiting_for_a_key_cases
