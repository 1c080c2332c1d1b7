// A router and other servers that are played.
#include <atomic>
#include <map>
#include <memory>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <gtest/gtest.h>

#include "actors/catalog/requests.hpp"
#include "actors/kv_shard/requests.hpp"
#include "actors/rpc/admission/admission_queue.hpp"
#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/router/router_actor.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/command.pb.h"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"

namespace troupe::actors::router::forwarded_request_cases {
namespace {

using messages::errc;
using messages::failure;

const failure never_sent{errc::not_sent, "refused"};
const failure lost{errc::maybe_done, "EOF"};

// What another server does with the requests it gets, one after the other; then it answers.
struct played_server {
  std::vector<failure> refusals;
  std::atomic<int> asked{0};
  std::atomic<bool> last_was_forwarded{false};
  std::atomic<bool> last_had_choice{false};
  std::atomic<bool> is_reachable{true};
  written_ptr list;

  std::optional<failure> next(bool forwarded) {
    last_was_forwarded = forwarded;
    const auto turn = static_cast<std::size_t>(asked++);
    return turn < refusals.size() ? std::optional(refusals[turn]) : std::nullopt;
  }
};

router_actor::behavior_type server_behavior(played_server* server) {
  return tests::played<router_actor>(
      [server](const m::KvGet& get) -> caf::result<m::KvEntries> {
        if (const auto why = server->next(false))
          return to_caf(*why);
        m::KvEntries found;
        found.mutable_meta()->set_index(static_cast<std::uint64_t>(get.options().wait_ms()));
        return found;
      },
      [server](const m::DatacentersQuery&) -> caf::result<m::Datacenters> {
        if (!server->is_reachable)
          return to_caf(never_sent);
        return m::Datacenters();
      },
      // The first row counts the requests. The third response is corrupt.
      [server](const m::ServiceHealthQuery& query) {
        m::ServiceHealth found;
        for (const auto& name : {std::to_string(++server->asked), std::string(20'000, 'n')})
          found.add_instances()->mutable_node()->set_node(name);
        if (query.context().has_delta()) {
          server->list = encode_answer(found, {}, server->list);
          found.Clear();
          put_encoded(*server->list, query.context(), *found.mutable_meta());
        }
        if (server->asked == 3) {
          for (auto& copy : *found.mutable_meta()->mutable_encoded()->mutable_copies())
            copy.set_from(0);
        }
        found.mutable_meta()->set_index(static_cast<std::uint64_t>(query.options().wait_ms()));
        return found;
      },
      [server](const m::Propose& request) -> caf::result<m::CommandResult> {
        server->last_had_choice = request.context().needs_current();
        if (const auto why = server->next(request.context().to_leader()))
          return to_caf(*why);
        m::CommandResult done;
        done.set_index(5);
        return done;
      });
}

class router_among_others : public testing::Test {
 protected:
  router_among_others() : system_(config_), self_(system_), home_(system_) {
    home_.start();
    for (const char* id : {"a", "b"})
      routers_[id] = system_.spawn([server = &servers_[id]] { return server_behavior(server); });
  }
  ~router_among_others() override {
    self_->send_exit(router_, caf::exit_reason::user_shutdown);
    self_->wait_for(router_);
    router_ = nullptr;
    for (auto& [id, router] : routers_)
      self_->send_exit(router, caf::exit_reason::user_shutdown);
    routers_.clear();
    home_.stop();
  }

  other_servers others() {
    other_servers known;
    known.find = [this](const std::string& id) -> std::optional<router_actor> {
      const auto found = routers_.find(id);
      return found == routers_.end() ? std::nullopt : std::optional(found->second);
    };
    known.ids = [this] {
      std::vector<std::string> ids;
      for (const auto& [id, router] : routers_)
        ids.push_back(id);
      return ids;
    };
    return known;
  }

  void start_client() {
    node_context node{&system_, &home_};
    router_needs needs;
    node.datacenter = "dc1";
    needs.others = others();
    node.random_seed = [] { return 7; };
    router_ = router::start(node, std::move(needs));
  }
  void start_follower_of(const std::string& leader) {
    leads_.leader_is(leader);
    node_context node{&system_, &home_};
    router_needs needs;
    node.datacenter = "dc1";
    node.raft_peer = tests::as_raft_peer(system_.spawn([] {
      return tests::played<raft_peer_actor>([](const m::Propose&) {
        m::CommandResult own;
        own.set_index(77);
        return own;
      });
    }));
    node.leads = &leads_;
    needs.others = others();
    router_ = router::start(node, std::move(needs));
  }

  template <class Reply, class Request>
  messages::result<Reply> ask(const Request& request) {
    messages::result<Reply> outcome = failure{};
    self_->request(router_, std::chrono::seconds(20), request)
        .receive([&](Reply& reply) { outcome = std::move(reply); },
                 [&](const caf::error& why) { outcome = from_caf(why); });
    return outcome;
  }
  messages::result<m::CommandResult> put() {
    m::Propose propose;
    propose.mutable_command()->mutable_kv()->mutable_entry()->set_key("k");
    return ask<m::CommandResult>(propose);
  }
  messages::result<m::KvEntries> get() {
    m::KvGet request;
    request.set_key("k");
    return ask<m::KvEntries>(request);
  }
  int asked() { return servers_["a"].asked + servers_["b"].asked; }

  caf::actor_system_config config_;
  caf::actor_system system_;
  caf::scoped_actor self_;
  io_thread home_;
  leadership leads_;
  std::map<std::string, played_server> servers_;
  std::map<std::string, router_actor> routers_;
  router_actor router_;
};

TEST_F(router_among_others, fetches_the_whole_list_at_once_after_a_corrupt_delta) {
  start_client();
  m::ServiceHealthQuery query;
  query.mutable_options()->set_min_index(1);
  query.mutable_options()->set_wait_ms(60'000);
  for (const std::string expected : {"1", "2", "4", "5"}) {
    const auto found = ask<m::ServiceHealth>(query);
    ASSERT_TRUE(found && found->instances_size() == 2);
    EXPECT_EQ(found->instances(0).node().node(), expected);
    EXPECT_EQ(found->instances(1).node().node().size(), 20'000U);
    EXPECT_EQ(found->meta().index() == 1, expected == "4") << "the wait that was requested";
  }
}

TEST_F(router_among_others, of_a_follower_sends_a_write_to_the_leader_marked_as_forwarded) {
  start_follower_of("b");
  EXPECT_EQ(put()->index(), 5u);
  EXPECT_EQ(servers_["a"].asked, 0);
  EXPECT_TRUE(servers_["b"].last_was_forwarded);
}

TEST_F(router_among_others, of_a_leader_keeps_a_write_here) {
  start_follower_of("b");
  leads_.leads(true);
  EXPECT_EQ(put()->index(), 77u);
  EXPECT_EQ(asked(), 0);
}

TEST_F(router_among_others, does_not_pass_on_what_was_passed_on_to_it) {
  start_follower_of("b");
  m::Propose propose;
  propose.mutable_context()->set_to_leader(true);
  propose.mutable_command()->mutable_kv()->mutable_entry()->set_key("k");
  EXPECT_EQ(ask<m::CommandResult>(propose).error().detail, "b");
  leads_.leader_is("");
  EXPECT_EQ(ask<m::CommandResult>(propose).error().code, errc::not_leader);
  leads_.leads(true);
  EXPECT_EQ(ask<m::CommandResult>(propose)->index(), 77u);
  EXPECT_EQ(asked(), 0);
}

TEST_F(router_among_others, repeats_a_write_that_was_refused_or_never_sent) {
  start_follower_of("b");
  servers_["b"].refusals = {{errc::not_leader, ""}, never_sent, {errc::no_leader, ""}};
  servers_["a"].refusals.assign(100, never_sent);
  EXPECT_EQ(put()->index(), 5u);
  EXPECT_EQ(servers_["b"].asked, 4);
}

TEST_F(router_among_others, relays_writes_until_a_probe_reaches_the_leader) {
  start_follower_of("b");
  servers_["b"].refusals = {never_sent};
  servers_["b"].is_reachable = false;
  ASSERT_TRUE(put() && put());
  EXPECT_EQ(servers_["a"].asked, 2);
  EXPECT_TRUE(servers_["a"].last_had_choice && !servers_["a"].last_was_forwarded);
  servers_["b"].is_reachable = true;
  for (int n = 0; n < 1000 && servers_["b"].asked == 1; ++n)
    ASSERT_TRUE(put());
  EXPECT_EQ(servers_["b"].asked, 2);
  EXPECT_FALSE(servers_["b"].last_had_choice);
}

TEST_F(router_among_others, does_not_relay_a_relayed_write) {
  start_follower_of("b");
  servers_["b"].refusals.assign(1000, never_sent);
  m::Propose propose;
  propose.mutable_context()->set_needs_current(true);
  EXPECT_EQ(ask<m::CommandResult>(propose).error().code, errc::no_leader);
  EXPECT_EQ(servers_["a"].asked, 0);
}

TEST_F(router_among_others, never_repeats_a_write_that_may_have_been_done) {
  start_follower_of("b");
  servers_["b"].refusals = {lost};
  const auto outcome = put();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().detail, lost.detail);
  EXPECT_EQ(servers_["b"].asked, 1);
}

TEST_F(router_among_others, hands_on_what_the_leader_says_of_a_write) {
  start_follower_of("b");
  servers_["b"].refusals = {{errc::bad_request, "no such thing"}};
  EXPECT_EQ(put().error().detail, "no such thing");
}

TEST_F(router_among_others, of_a_client_asks_another_server_when_one_is_lost) {
  start_client();
  ASSERT_TRUE(get());
  const std::string first = servers_["a"].asked > 0 ? "a" : "b";
  const std::string second = first == "a" ? "b" : "a";
  EXPECT_EQ(servers_[second].asked, 0);
  servers_[first].refusals = {lost, lost};
  EXPECT_TRUE(get());
  EXPECT_EQ(servers_[second].asked, 1);
  EXPECT_TRUE(get());
  EXPECT_EQ(servers_[second].asked, 2) << "it stays with whom it found";
}

TEST_F(router_among_others, of_a_client_stays_with_a_server_that_denies_or_sheds) {
  start_client();
  ASSERT_TRUE(get());
  auto& chosen = servers_[servers_["a"].asked > 0 ? "a" : "b"];
  chosen.refusals = {
      {}, {errc::forbidden, "denied"}, admission::shed_failure(admission::request_class::read)};
  EXPECT_FALSE(get());
  EXPECT_FALSE(get());
  EXPECT_TRUE(get());
  EXPECT_EQ(chosen.asked, 4);
}

TEST_F(router_among_others, of_a_client_learns_who_leads_and_writes_there_from_then_on) {
  start_client();
  ASSERT_TRUE(get());
  const std::string chosen = servers_["a"].asked > 0 ? "a" : "b";
  const std::string leader = chosen == "a" ? "b" : "a";
  servers_[chosen].refusals = {{}, {errc::not_leader, leader}};
  ASSERT_TRUE(put());
  EXPECT_TRUE(servers_[leader].last_was_forwarded);
  const int asked_first = servers_[chosen].asked;
  ASSERT_TRUE(put());
  EXPECT_EQ(servers_[chosen].asked, asked_first);
  EXPECT_EQ(servers_[leader].asked, 2);
}

TEST_F(router_among_others, of_a_client_lets_a_server_wait_for_a_leader_if_nobody_knows_one) {
  start_client();
  servers_["a"].refusals = servers_["b"].refusals = {{errc::not_leader, ""}};
  ASSERT_TRUE(put());
  EXPECT_EQ(asked(), 2);
  EXPECT_FALSE(servers_["a"].last_was_forwarded || servers_["b"].last_was_forwarded);
}

}  // namespace
}  // namespace troupe::actors::router::forwarded_request_cases
