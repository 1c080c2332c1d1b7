// Blocking queries of a client agent, in virtual time: its servers hold them until the test
// answers.
#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>
#include <gtest/gtest.h>

#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/errors.hpp"
#include "tests/support/played_actor.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::router::waiting_elsewhere_cases {
namespace {

using namespace std::chrono_literals;
using messages::errc;
using messages::failure;

const failure connection_ended{errc::maybe_done, "EOF"};

class waiting_elsewhere : public testing::Test {
 protected:
  using outcome = std::shared_ptr<std::optional<messages::result<m::KvEntries>>>;
  struct held_query {
    m::RequestContext context;
    m::ReadOptions options;
    caf::typed_response_promise<m::KvEntries> promise;
  };

  waiting_elsewhere() {
    server_ = world_.system.spawn([this](router_actor::pointer self) {
      return tests::played<router_actor>(
          [this, self](const m::KvGet& get) -> caf::result<m::KvEntries> {
            auto promise = self->make_response_promise<m::KvEntries>();
            held_.push_back({get.context(), get.options(), promise});
            return promise;
          },
          [this](const m::CancelQuery& cancel) { cancelled_.push_back(cancel.ticket()); });
    });
    start_router();
  }
  void start_router() {
    node_context node{&world_.system, &home_};
    router_needs needs;
    node.datacenter = "dc1";
    needs.others = {.find =
                        [this](const std::string& id) {
                          return id.empty() ? std::nullopt : std::optional(server_);
                        },
                    .ids = [this] { return ids_; },
                    .ever_knew_any = [this] { return ever_knew_any_; },
                    .of = {},
                    .datacenters = {}};
    router_ = router::start(node, std::move(needs));
  }
  ~waiting_elsewhere() override {
    caf::anon_send_exit(router_, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(server_, caf::exit_reason::user_shutdown);
    run();
  }

  // The io_thread was not started: what it would do is done here.
  void run() {
    do
      world_.run();
    while (home_.context().poll() > 0);
  }
  // Pauses between two tries are short, and real.
  template <class Condition>
  bool comes_true(Condition condition) {
    const auto until = std::chrono::steady_clock::now() + 10s;
    for (run(); !condition(); run()) {
      if (std::chrono::steady_clock::now() > until)
        return false;
      home_.context().run_one_for(10ms);
    }
    return true;
  }

  outcome wait_for_a_change(std::chrono::milliseconds wait) {
    m::KvGet get;
    get.set_key("k");
    get.mutable_options()->set_min_index(5);
    get.mutable_options()->set_wait_ms(wait.count());
    get.mutable_context()->set_ticket(77);
    auto told = std::make_shared<std::optional<messages::result<m::KvEntries>>>();
    world_.system.spawn([this, get, told](caf::event_based_actor* self) {
      self->request(router_, caf::infinite, get)
          .then([told](m::KvEntries& found) { *told = std::move(found); },
                [told](const caf::error& why) { *told = from_caf(why); });
    });
    run();
    return told;
  }
  void cancel() {
    m::CancelQuery gone;
    gone.set_ticket(77);
    caf::anon_send(router_, gone);
    run();
  }

  tests::virtual_system world_;
  io_thread home_{world_.system};
  std::vector<std::string> ids_{"a", "b"};
  bool ever_knew_any_ = true;
  std::vector<held_query> held_;
  std::vector<std::uint64_t> cancelled_;
  router_actor server_;
  router_actor router_;
};

TEST_F(waiting_elsewhere, outlives_restarts_of_servers_however_far_apart) {
  const auto told = wait_for_a_change(60s);
  for (std::size_t restarts = 1; restarts <= 3; ++restarts) {
    ASSERT_EQ(held_.size(), restarts);
    world_.advance(15s);
    held_.back().promise.deliver(to_caf(connection_ended));
    ASSERT_TRUE(comes_true([&] { return held_.size() > restarts || *told; }));
    ASSERT_FALSE(*told) << (*told)->error().detail;
  }
  EXPECT_EQ(held_.back().options.wait_ms(), 15'000) << "it does not wait anew";
  held_.back().promise.deliver(m::KvEntries());
  run();
  ASSERT_TRUE(*told);
  EXPECT_TRUE(**told);
}

TEST_F(waiting_elsewhere, fetches_omitted_rows_when_the_wait_of_a_resent_query_ends) {
  const auto respond_unchanged = [this] {
    m::KvEntries response;
    response.mutable_meta()->set_cluster_id(9);
    response.mutable_meta()->set_index(5);
    response.mutable_meta()->set_rows_omitted(held_.back().context.may_omit_rows());
    held_.back().promise.deliver(response);
    run();
  };
  wait_for_a_change(60s);
  respond_unchanged();  // the router learns the cluster ID
  const auto told = wait_for_a_change(60s);
  EXPECT_FALSE(held_.back().context.may_omit_rows());
  held_.back().promise.deliver(to_caf(connection_ended));
  ASSERT_TRUE(comes_true([&] { return held_.size() == 3; }));
  for (const auto& [wait_ms, may_omit] : {std::pair(1, true), {60'000, true}, {1, false}}) {
    ASSERT_FALSE(*told);
    EXPECT_EQ(held_.back().options.wait_ms(), wait_ms);
    EXPECT_EQ(held_.back().context.may_omit_rows(), may_omit);
    respond_unchanged();
  }
  ASSERT_TRUE(*told && **told);
  EXPECT_FALSE((**told)->meta().rows_omitted());
}

TEST_F(waiting_elsewhere, is_refused_at_once_where_no_server_was_ever_known) {
  ids_.clear();
  ever_knew_any_ = false;
  const auto told = wait_for_a_change(60s);
  ASSERT_TRUE(*told);
  EXPECT_EQ((*told)->error().detail, "No known Consul servers");
}

TEST_F(waiting_elsewhere, outlives_that_no_server_is_known_any_more) {
  const auto known = std::exchange(ids_, {});
  const auto told = wait_for_a_change(60s);
  EXPECT_FALSE(*told);
  ids_ = known;
  EXPECT_TRUE(comes_true([&] { return held_.size() == 1; }));
}

TEST_F(waiting_elsewhere, is_taken_back_from_the_server_that_has_it_and_is_answered) {
  const auto told = wait_for_a_change(60s);
  ASSERT_EQ(held_.size(), 1U);
  cancel();
  EXPECT_EQ(cancelled_, std::vector{held_[0].context.ticket()});
  ASSERT_TRUE(*told);
  EXPECT_EQ((*told)->error().detail, "cancelled");
}

TEST_F(waiting_elsewhere, is_resent_with_a_ticket_that_the_lost_connection_cannot_cancel) {
  wait_for_a_change(60s);
  held_.back().promise.deliver(to_caf(connection_ended));
  ASSERT_TRUE(comes_true([&] { return held_.size() == 2; }));
  EXPECT_NE(held_[1].context.ticket(), held_[0].context.ticket());
  cancel();
  EXPECT_EQ(cancelled_, std::vector{held_[1].context.ticket()});
}

TEST_F(waiting_elsewhere, has_a_ticket_that_no_router_with_the_same_seed_uses) {
  const auto resent_ticket = [this] {
    wait_for_a_change(60s);
    const auto sent = held_.size();
    held_.back().promise.deliver(to_caf(connection_ended));
    EXPECT_TRUE(comes_true([&] { return held_.size() > sent; }));
    return held_.back().context.ticket();
  };
  const auto first = resent_ticket();
  caf::anon_send_exit(router_, caf::exit_reason::user_shutdown);
  start_router();
  EXPECT_NE(resent_ticket(), first);
}

TEST_F(waiting_elsewhere, is_not_asked_again_once_it_is_cancelled) {
  const auto told = wait_for_a_change(60s);
  held_.back().promise.deliver(to_caf(connection_ended));
  run();
  cancel();
  ASSERT_TRUE(*told);
  bool later = false;
  home_.post_after(100ms, [&later] { later = true; });  // a pause is at most half of it
  ASSERT_TRUE(comes_true([&later] { return later; }));
  EXPECT_EQ(held_.size(), 1U);
  EXPECT_TRUE(cancelled_.empty());
}

}  // namespace
}  // namespace troupe::actors::router::waiting_elsewhere_cases
