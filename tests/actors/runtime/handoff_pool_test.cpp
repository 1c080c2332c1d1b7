#include "actors/runtime/handoff_pool.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <thread>
#include <utility>
#include <vector>

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/runtime/io_actor.hpp"

namespace troupe::actors {
namespace {

struct dynamically_typed {
  using base = caf::event_based_actor;
};

using number_handler = std::function<void(std::int32_t)>;

class number_actor : public io_actor<dynamically_typed, caf::event_based_actor, handoff_pool> {
 public:
  number_actor(caf::actor_config& config, handoff_pool& home, number_handler handle)
      : io_actor(config, {}, home), handle_(std::move(handle)) {}
  caf::behavior make_behavior() override {
    return {[this](std::int32_t number) { handle_(number); }};
  }

 private:
  number_handler handle_;
};

class handoff_pool_test : public testing::Test {
 protected:
  ~handoff_pool_test() override {
    for (const auto& each : spawned_)
      caf::anon_send_exit(each, caf::exit_reason::user_shutdown);
    spawned_.clear();
    system_.await_all_actors_done();
  }

  // Lazily, so that it is idle until its first message.
  caf::actor spawn(number_handler handle) {
    return spawned_.emplace_back(
        system_.spawn<number_actor, caf::lazy_init>(std::ref(pool_), std::move(handle)));
  }

  template <class Value>
  static bool arrives(std::promise<Value>& promise) {
    return promise.get_future().wait_for(std::chrono::seconds(20)) == std::future_status::ready;
  }

 private:
  caf::actor_system_config config_;
  caf::actor_system system_{config_};
  handoff_pool pool_{system_, 3};
  std::vector<caf::actor> spawned_;
};

TEST_F(handoff_pool_test, a_chain_of_idle_actors_runs_on_one_thread) {
  std::vector<std::thread::id> threads;
  std::promise<void> done;
  const auto last = spawn([&](std::int32_t) {
    threads.push_back(std::this_thread::get_id());
    done.set_value();
  });
  const auto relay_to = [&](const caf::actor& next) {
    return spawn([&threads, next](std::int32_t number) {
      threads.push_back(std::this_thread::get_id());
      caf::anon_send(next, number);
    });
  };
  caf::anon_send(relay_to(relay_to(last)), std::int32_t{1});
  ASSERT_TRUE(arrives(done));
  EXPECT_EQ(threads, std::vector(3, threads.front()));
}

TEST_F(handoff_pool_test, an_actor_does_not_wait_for_the_next_message_of_the_one_that_woke_it) {
  std::promise<void> woken;
  std::promise<bool> seen_while_blocked;
  auto result = seen_while_blocked.get_future();
  const auto other = spawn([&](std::int32_t) { woken.set_value(); });
  caf::actor blocking;
  blocking = spawn([&, other](std::int32_t step) {
    if (step == 2)
      return seen_while_blocked.set_value(arrives(woken));
    caf::anon_send(other, step);
    caf::anon_send(blocking, std::int32_t{2});
  });
  caf::anon_send(blocking, std::int32_t{1});
  EXPECT_TRUE(result.get());
}

TEST_F(handoff_pool_test, an_actor_is_served_while_the_thread_that_it_handed_over_blocks) {
  std::promise<void> blocks;
  std::promise<void> served;
  std::promise<bool> seen_while_blocked;
  auto result = seen_while_blocked.get_future();
  const auto disk = spawn([&](std::int32_t) {
    blocks.set_value();
    seen_while_blocked.set_value(arrives(served));
  });
  const auto peer = spawn([&, disk](std::int32_t step) {
    if (step == 1)
      caf::anon_send(disk, step);
    else
      served.set_value();
  });
  caf::anon_send(peer, std::int32_t{1});
  EXPECT_TRUE(arrives(blocks));
  caf::anon_send(peer, std::int32_t{2});
  EXPECT_TRUE(result.get());
}

}  // namespace
}  // namespace troupe::actors
