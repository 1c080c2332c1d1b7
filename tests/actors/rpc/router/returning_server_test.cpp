// A server's router must return to a server that failed a request earlier.
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>
#include <gtest/gtest.h>

#include "actors/cluster_view/seen_state.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/router/next_server.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/runtime/cancelled.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/catalog/catalog.pb.h"
#include "messages/limits.hpp"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::router::returning_server_cases {
namespace {

using namespace std::chrono_literals;
using messages::errc;
using messages::failure;

struct remote_server {
  bool is_current = false;
  std::optional<failure> refusal;
  std::vector<std::chrono::steady_clock::time_point> reads;
  caf::typed_response_promise<m::KvEntries> held;
  router_actor router;
};

router_actor::behavior_type behavior_of(router_actor::pointer self, remote_server* server) {
  return tests::played<router_actor>(
      [self, server](const m::KvGet& get) -> caf::result<m::KvEntries> {
        server->reads.push_back(std::chrono::steady_clock::now());
        if (server->reads.size() > 20)
          return to_caf({errc::bad_request, "retried endlessly"});
        if (server->refusal)
          return to_caf(*server->refusal);
        if (server->is_current)
          return m::KvEntries();
        if (get.context().needs_current())
          return to_caf(outdated_failure());
        server->held = self->make_response_promise<m::KvEntries>();
        return server->held;
      },
      [server](const m::DatacentersQuery&) -> caf::result<m::Datacenters> {
        if (server->is_current)
          return m::Datacenters();
        return to_caf(outdated_failure());
      },
      [server](const m::CancelQuery&) { server->held.deliver(to_caf(cancelled())); });
}

class returning_server : public testing::Test {
 protected:
  returning_server() {
    near_.refusal = {errc::not_sent, "connection refused"};
    for (auto* server : {&near_, &far_})
      server->router = world_.system.spawn(behavior_of, server);
    node_context node{&world_.system, &home_};
    router_needs needs;
    node.datacenter = "dc2";
    node.leads = &leads_;
    node.raft_peer = tests::as_raft_peer(world_.system.spawn([] {
      return tests::played<raft_peer_actor>(
          [](const m::ReadIndexQuery&) { return m::ReadIndexReply(); });
    }));
    needs.others.find = [this](const auto& id) { return (id == "near" ? near_ : far_).router; };
    needs.others.ids = [] { return std::vector<std::string>{"near"}; };
    needs.others.of = [](const auto&) { return std::vector<std::string>{"near", "far"}; };
    router_ = router::start(node, std::move(needs));
  }
  ~returning_server() override {
    for (const auto& router : {router_, near_.router, far_.router})
      caf::anon_send_exit(router, caf::exit_reason::user_shutdown);
    run();
  }

  void run() {
    do
      world_.run();
    while (home_.context().poll() > 0);
  }
  void watch(const std::string& datacenter) {
    m::KvGet get;
    get.set_key("k");
    get.mutable_options()->set_min_index(5);
    get.mutable_context()->set_datacenter(datacenter);
    world_.system.spawn([this, get](caf::event_based_actor* self) {
      self->request(router_, caf::infinite, get)
          .then([this](const m::KvEntries&) { outcome_ = "served"; },
                [this](const caf::error& why) { outcome_ = from_caf(why).detail; });
    });
    run();
  }
  // The router's backoff and probe timers run in real time.
  void run_until(const std::function<bool()>& is_done) {
    const auto until = std::chrono::steady_clock::now() + 10s;
    while (!outcome_ && !is_done() && std::chrono::steady_clock::now() < until) {
      home_.context().run_one_for(10ms);
      run();
    }
  }
  std::optional<std::string> outcome_after_recovery() {
    EXPECT_FALSE(near_.reads.empty());
    near_.refusal.reset();
    near_.is_current = true;
    run_until([] { return false; });
    return outcome_;
  }

  leadership leads_;
  std::optional<std::string> outcome_;
  tests::virtual_system world_;
  io_thread home_{world_.system};
  remote_server near_;
  remote_server far_;
  router_actor router_;
};

TEST_F(returning_server, takes_over_a_query_that_waits_at_an_outdated_one) {
  watch("dc1");
  EXPECT_TRUE(far_.held.pending());
  EXPECT_EQ(outcome_after_recovery(), "served");
}

TEST_F(returning_server, takes_over_a_query_that_a_leaderless_one_refuses) {
  far_.refusal = {errc::no_leader, "No cluster leader"};
  watch("dc1");
  EXPECT_EQ(outcome_after_recovery(), "served");
}

TEST_F(returning_server, is_retried_with_backoff_while_it_serves_only_probes) {
  near_.is_current = true;
  watch("dc1");
  const auto& reads = near_.reads;
  run_until([&] { return reads.size() >= 5; });
  ASSERT_GE(reads.size(), 5U);
  for (std::size_t n = 1; n < reads.size(); ++n)
    EXPECT_GE(reads[n] - reads[n - 1], messages::limits::forward_retry_pause) << n;
  EXPECT_EQ(outcome_after_recovery(), "served");
}

TEST_F(returning_server, takes_over_a_relayed_read_that_the_own_state_cannot_serve) {
  leads_.leader_is("near");
  leads_.set_behind(true);
  watch("dc2");
  EXPECT_EQ(outcome_after_recovery(), "served");
}

TEST(next_server, tries_servers_in_turn_when_all_have_failed) {
  const std::vector<std::string> ids{"b", "c", "a"};
  router::other_servers others;
  others.ids = [&] { return std::vector(ids); };
  others.find = [](const std::string&) { return std::optional(router_actor()); };
  router::next_server servers(others, nullptr, true, 1);
  router::next_server::time_point now;
  for (const auto& id : ids)
    servers.set_avoided(id, true, now += std::chrono::seconds{1});
  for (std::size_t attempt = 0; attempt < 30; ++attempt) {
    const auto id = servers.find(false, true, now)->id;
    ASSERT_EQ(id, ids[attempt % ids.size()]);
    servers.set_avoided(id, true, now += std::chrono::seconds{1});
  }
}

}  // namespace
}  // namespace troupe::actors::router::returning_server_cases
