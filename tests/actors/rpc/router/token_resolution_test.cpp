// A secondary datacenter's router resolves a token just as it joins the primary.
#include "actors/rpc/router/token_resolution.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/acl/requests.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::router::token_resolution_cases {
namespace {

using namespace std::chrono_literals;

class joining_secondary : public testing::Test {
 protected:
  ~joining_secondary() override {
    caf::anon_send_exit(router_, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(primary_, caf::exit_reason::user_shutdown);
    world_.run();
    home_.context().poll();
  }

  // The primary is unknown for that many lookups. Unset: the resolution has not ended.
  std::optional<bool> resolve(int unknown_lookups) {
    unknown_lookups_ = unknown_lookups;
    primary_ = world_.system.spawn([](router_actor::pointer /*self*/) {
      return tests::played<router_actor>([](const m::AclTokenGet& /*query*/) {
        m::AclTokens response;
        response.add_tokens();
        return response;
      });
    });
    node_context node{&world_.system, &home_};
    router_needs needs;
    node.datacenter = "dc2";
    node.leads = &server_;
    // It makes this a server's router, and gets no message.
    node.raft_peer = tests::as_raft_peer(primary_);
    needs.others.find = [this](const std::string& /*id*/) { return std::optional(primary_); };
    needs.others.ids = [] { return std::vector<std::string>(); };
    needs.others.ever_knew_any = [] { return true; };
    needs.others.of = [this](const std::string& /*datacenter*/) {
      return unknown_lookups_-- > 0 ? std::nullopt : std::optional(std::vector<std::string>{"a"});
    };
    router_ = router::start(node, std::move(needs));
    auto& router = dynamic_cast<router_state&>(*caf::actor_cast<caf::abstract_actor*>(router_));
    world_.run();
    resolve_token(router, {.tokens = tokens_}, "dc1", "secret",
                  [this](bool resolved) { outcome_ = resolved; });
    for (const auto until = std::chrono::steady_clock::now() + 10s;
         !outcome_ && std::chrono::steady_clock::now() < until;) {
      world_.run();
      home_.context().run_one_for(10ms);
    }
    return outcome_;
  }

  tests::virtual_system world_;
  io_thread home_{world_.system};
  leadership server_;
  std::shared_ptr<primary_tokens> tokens_ = std::make_shared<primary_tokens>();
  int unknown_lookups_ = 0;
  std::optional<bool> outcome_;
  router_actor primary_;
  router_actor router_;
};

TEST_F(joining_secondary, waits_for_a_primary_that_is_about_to_be_known) {
  EXPECT_EQ(resolve(3), true);
  EXPECT_TRUE(tokens_->is_primary_reachable());
}

TEST_F(joining_secondary, reports_an_outage_if_the_primary_stays_unknown) {
  EXPECT_EQ(resolve(100), false);
  EXPECT_LT(unknown_lookups_, 90);
  EXPECT_FALSE(tokens_->is_primary_reachable());
}

}  // namespace
}  // namespace troupe::actors::router::token_resolution_cases
