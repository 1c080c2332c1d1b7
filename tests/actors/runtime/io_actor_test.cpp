#include "actors/runtime/io_actor.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <random>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/response_promise.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "tests/support/virtual_system.hpp"

namespace troupe::actors {
namespace {

struct untyped {
  using base = caf::event_based_actor;
};

class asker : public io_actor<untyped> {
 public:
  using io_actor::io_actor;
  caf::behavior make_behavior() override {
    return {[](caf::unit_t) {}};
  }
};

// An io_actor with many requests that nobody has answered yet.
class io_actor_test : public testing::Test {
 protected:
  static constexpr std::int32_t many = 1000;

  io_actor_test() {
    answering_ = world_.system.spawn([this](caf::event_based_actor* self) {
      return caf::behavior{[this, self](std::int32_t) {
        open_.push_back(self->make_response_promise());
        return open_.back();
      }};
    });
    asking_ = world_.system.spawn<asker>(node_context{&world_.system, &home_});
    run();
    auto* asks = static_cast<asker*>(caf::actor_cast<caf::abstract_actor*>(asking_));
    for (std::int32_t i = 0; i < many; ++i) {
      asks->request(answering_, caf::infinite, i)
          .then([this, i, held = witness_](std::int32_t answer) { told_[i] = answer; });
      if (i % 100 == 0)
        caf::anon_send(asking_, caf::unit);  // other messages come in between
      run();
    }
  }
  ~io_actor_test() override {
    caf::anon_send_exit(asking_, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(answering_, caf::exit_reason::user_shutdown);
    run();
  }

  void run() {
    do
      world_.run();
    while (home_.context().poll() > 0);
  }

  tests::virtual_system world_;
  io_thread home_{world_.system};  // not started: run() does its work
  std::shared_ptr<int> witness_ = std::make_shared<int>();
  std::vector<caf::response_promise> open_;
  std::vector<std::int32_t> told_ = std::vector<std::int32_t>(many, -1);
  caf::actor answering_;
  caf::actor asking_;
};

TEST_F(io_actor_test, gives_each_answer_to_who_asked_in_whatever_order_they_come) {
  std::vector<std::int32_t> order(many);
  for (std::int32_t i = 0; i < many; ++i)
    order[i] = i;
  std::shuffle(order.begin(), order.end(), std::mt19937(7));
  for (const auto i : order)
    open_[i].deliver(i);
  run();
  for (std::int32_t i = 0; i < many; ++i)
    ASSERT_EQ(told_[i], i);
  EXPECT_EQ(witness_.use_count(), 1) << "no handler is left";
}

TEST_F(io_actor_test, lets_go_of_all_handlers_when_it_ends) {
  EXPECT_EQ(witness_.use_count(), many + 1);
  caf::anon_send_exit(asking_, caf::exit_reason::user_shutdown);
  run();
  EXPECT_EQ(witness_.use_count(), 1);
}

}  // namespace
}  // namespace troupe::actors
