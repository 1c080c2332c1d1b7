// Links between nodes of one process: what travels, what is refused, how a link comes and goes.
#include <algorithm>
#include <future>
#include <iterator>

#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/cluster/requests.hpp"
#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/writes.hpp"
#include "actors/runtime/errors.hpp"
#include "messages/failure_text.hpp"
#include "messages/limits/rpc.hpp"
#include "tests/actors/rpc/transport/link_world.hpp"
#include "tests/support/shaking_stream.hpp"

namespace troupe::tests {

namespace {

link::link_options quick_options() {
  link::link_options options;
  options.core.ping_interval = 50ms;
  // A stall of a busy machine must not close a link. link_fault_test has the real timeouts.
  options.core.pings_missed_max = 60;
  options.core.dial_timeout = 3s;
  options.core.backoff_min = 20ms;
  options.core.backoff_max = 100ms;
  return options;
}

m::KvGet blocking_get(std::uint64_t ticket) {
  auto get = kv_get("watched");
  get.mutable_options()->set_min_index(5);
  get.mutable_context()->set_ticket(ticket);
  return get;
}

// Over streams that shake hands, and tell each other `name` in it, before anything else is said.
link::link_options shaking_options(const std::string& name) {
  auto options = quick_options();
  options.dialled_stream = shaking_stream::maker(true, name);
  options.accepted_stream = shaking_stream::maker(false, name);
  return options;
}

struct peer_links_test : testing::Test {
  test_node a{{.id = "a", .links = quick_options()}};
  test_node b{{.id = "b", .links = quick_options()}};

  void SetUp() override {
    a.knows({b.as_known()});
    b.knows({a.as_known()});
  }
};

TEST_F(peer_links_test, cost_no_connection_before_they_are_used) {
  EXPECT_EQ(a.status_to("b").state(), "idle");
  EXPECT_EQ(b.statuses().inbound(), 0U);
}

TEST_F(peer_links_test, carry_a_request_and_its_answer_with_their_types) {
  const auto answer = a.get("b", "foo");
  ASSERT_TRUE(answer) << answer.error().detail;
  ASSERT_EQ(answer->entries_size(), 1);
  EXPECT_EQ(answer->entries(0).key(), "foo");
  EXPECT_EQ(a.status_to("b").state(), "up");
  EXPECT_EQ(b.traffic().requests, 1U);
}

TEST_F(peer_links_test, carry_an_error_of_the_other_node_unchanged) {
  const auto answer = a.get("b", "refused");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, m::errc::forbidden);
  EXPECT_EQ(answer.error().detail, "Permission denied: refused");
}

TEST_F(peer_links_test, find_the_router_and_the_raft_peer_by_their_role) {
  const auto link = a.to("b");
  const auto of_router = a.ask<m::RaftStatus>(link.router, m::RaftStatusQuery());
  const auto of_raft = a.ask<m::RaftStatus>(link.raft_peer, m::RaftStatusQuery());
  ASSERT_TRUE(of_router && of_raft);
  EXPECT_EQ(of_router->role(), "router");
  EXPECT_EQ(of_raft->role(), "raft_peer");
  const auto read = a.ask<m::ReadIndexReply>(link.raft_peer, m::ReadIndexQuery());
  ASSERT_TRUE(read) << read.error().detail;
  EXPECT_EQ(read->index(), 7U);
}

// It would pass by the router, which looks at what is asked and by whom.
TEST_F(peer_links_test, bring_no_command_to_a_raft_peer) {
  const auto anything = caf::actor_cast<actors::raft_peer_actor>(a.to("b").raft_peer);
  const auto written = a.ask<m::CommandResult>(anything, m::Propose());
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, m::errc::bad_request);
  EXPECT_EQ(written.error().detail, "unknown RPC request");
  EXPECT_EQ(b.traffic().raft_requests, 0U);
}

TEST(link_backlog_test, more_responses_than_a_connection_holds_are_shed_and_it_stays_up) {
  constexpr std::size_t response_bytes = 2'000'000;
  auto options = quick_options();
  options.core.ping_interval = 5s;
  options.frames = {.frame_bytes_max = 2 * response_bytes, .unsent_bytes_max = 4 * response_bytes};
  test_node client({.id = "client", .links = options});
  test_node server({.id = "server", .links = options});
  client.knows({server.as_known()});
  ASSERT_TRUE(client.get("server", "small"));
  const caf::scoped_actor self(client.system());
  const auto read = [&] {
    return self->request(client.to("server").router, 60s,
                         kv_get("size:" + std::to_string(response_bytes)));
  };
  std::vector<decltype(read())> reads;
  std::generate_n(std::back_inserter(reads), 60, read);
  EXPECT_TRUE(client.get("server", "small"));
  int served = 0;
  for (auto& each : reads) {
    each.receive(
        [&](const m::KvEntries& found) {
          served += found.entries(0).value().size() == response_bytes ? 1 : 0;
        },
        [](const caf::error& why) {
          EXPECT_EQ(actors::from_caf(why).code, m::errc::too_many_requests);
        });
  }
  EXPECT_GE(served, 4);
  EXPECT_EQ(client.status_to("server").losses(), 0U);
}

TEST_F(peer_links_test, have_a_connection_for_each_direction) {
  ASSERT_TRUE(a.get("b", "x"));
  const auto inbound = [this] { return a.statuses().inbound() + b.statuses().inbound(); };
  EXPECT_TRUE(eventually([&] { return inbound() == 1; }));
  ASSERT_TRUE(b.get("a", "y"));
  EXPECT_TRUE(eventually([&] { return inbound() == 2; }));
}

TEST_F(peer_links_test, come_up_when_both_dial_at_once) {
  for (int round = 0; round < 20; ++round) {
    test_node c({.id = "c", .links = quick_options()});
    test_node d({.id = "d", .links = quick_options()});
    c.knows({d.as_known()});
    d.knows({c.as_known()});
    auto other = std::async(std::launch::async, [&] { return d.get("c", "from d"); });
    const auto one = c.get("d", "from c");
    const auto two = other.get();
    EXPECT_TRUE(one) << one.error().detail;
    EXPECT_TRUE(two) << two.error().detail;
    EXPECT_TRUE(c.get("d", "again"));
    EXPECT_TRUE(d.get("c", "again"));
  }
}

TEST_F(peer_links_test, bring_raft_messages_to_the_raft_peer_in_order) {
  const auto send = link::raft_sender(a.directory());
  for (std::uint64_t term = 1; term <= 500; ++term) {
    m::RaftMessage message;
    message.set_to("b");
    message.mutable_append_entries()->set_term(term);
    send(std::move(message));
  }
  EXPECT_TRUE(eventually([&] { return b.traffic().raft_messages == 500; }));
  EXPECT_EQ(b.traffic().last_raft_term, 500U);
  EXPECT_EQ(a.raft_status_to("b").one_way(), 500U);
  EXPECT_EQ(a.raft_status_to("b").one_way_dropped(), 0U);
}

TEST(peer_links, take_a_leader_at_a_new_address_only_while_there_is_no_other) {
  actors::leadership server;
  server.set_facts({.rules = {}, .log = {10, 5, 1}});
  const auto nodes = std::make_shared<actors::node_directory>();
  auto options = quick_options();
  options.server = &server;
  options.nodes = nodes;
  test_node follower({.id = "b", .links = options});
  test_node leader({.id = "a", .links = quick_options(), .gossip_address = "127.0.0.9:8301"});
  leader.knows({follower.as_known()});
  const auto received_with = [&](const std::string& configured) {
    nodes->set_configured({{"a", configured}});
    m::RaftMessage message;
    message.set_to("b");
    message.mutable_append_entries();
    link::raft_sender(leader.directory())(std::move(message));
    // The first may overtake it while the link connects.
    for (int n = 0; n < 2; ++n)
      EXPECT_TRUE(leader.ask<m::RaftStatus>(leader.to("b").raft_peer, m::RaftStatusQuery()));
    return follower.traffic().raft_messages.load();
  };
  EXPECT_EQ(received_with("127.0.0.1:8300"), 0U);
  EXPECT_EQ(received_with("127.0.0.9:8300"), 1U);
  server.set_current_at(actors::leadership::clock::now() - 3s);
  EXPECT_EQ(received_with("127.0.0.1:8300"), 2U);
}

TEST(peer_links, give_raft_a_connection_that_other_requests_neither_share_nor_keep_out) {
  auto options = quick_options();
  options.inbound_per_address_max = 1;
  test_node server({.id = "s", .links = options});
  test_node first({.id = "a", .links = quick_options()});
  test_node second({.id = "b", .links = quick_options()});
  const auto read_index = [](test_node& from) {
    return from.ask<m::ReadIndexReply>(from.to("s").raft_peer, m::ReadIndexQuery());
  };
  first.knows({server.as_known()});
  second.knows({server.as_known()});
  ASSERT_TRUE(first.get("s", "x"));
  ASSERT_TRUE(read_index(first));
  ASSERT_TRUE(first.get("s", "y"));
  EXPECT_EQ(server.statuses().inbound(), 2U);
  EXPECT_EQ(first.status_to("s").requests(), 2U);
  EXPECT_EQ(first.raft_status_to("s").requests(), 1U);
  const auto refused = read_index(second);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("too many connections"), std::string::npos);
}

TEST(peer_links, stop_backing_off_from_a_server_that_has_connected) {
  auto options = quick_options();
  options.core.backoff_min = options.core.backoff_max = std::chrono::hours{1};
  test_node waiting({.id = "a", .links = options});
  waiting.knows({known_server("b", 1)});
  ASSERT_FALSE(waiting.get("b", "x"));
  test_node back({.id = "b", .links = quick_options()});
  waiting.knows({back.as_known()});
  ASSERT_FALSE(waiting.get("b", "x"));
  back.knows({waiting.as_known()});
  ASSERT_TRUE(back.get("a", "x"));
  EXPECT_TRUE(eventually([&] { return waiting.get("b", "x").has_value(); }));
}

TEST_F(peer_links_test, do_not_let_blocking_queries_take_places_of_the_window) {
  caf::scoped_actor self(a.system());
  for (std::uint64_t ticket = 1; ticket <= 500; ++ticket)
    self->request(a.to("b").router, caf::infinite, blocking_get(ticket));
  EXPECT_TRUE(a.get("b", "quick"));
  EXPECT_EQ(a.status_to("b").in_flight(), 500U);
}

// The other node here is like one of a version that does not answer what it is told to forget.
TEST_F(peer_links_test, answer_a_blocking_query_that_is_cancelled) {
  caf::scoped_actor self(a.system());
  auto waiting = self->request(a.to("b").router, patience, blocking_get(77));
  ASSERT_TRUE(eventually([&] { return b.traffic().requests == 1; }));
  m::CancelQuery cancel;
  cancel.set_ticket(77);
  caf::anon_send(a.to("b").router, cancel);
  waiting.receive(
      [](const m::KvEntries&) { ADD_FAILURE(); },
      [](const caf::error& why) { EXPECT_EQ(actors::from_caf(why).detail, "cancelled"); });
  EXPECT_EQ(a.status_to("b").in_flight(), 0U);
  EXPECT_TRUE(eventually([&] { return b.traffic().cancelled == 1; }));
}

TEST_F(peer_links_test, deliver_every_cancellation_of_a_burst) {
  constexpr std::uint64_t count = 20 * messages::limits::link_one_way_queue_max;
  const auto router = a.to("b").router;
  m::CancelQuery cancel;
  for (std::uint64_t ticket = 1; ticket <= count; ++ticket) {
    cancel.set_ticket(ticket);
    caf::anon_send(router, cancel);
  }
  EXPECT_TRUE(eventually([&] { return b.traffic().cancelled == count; }));
  EXPECT_EQ(a.status_to("b").one_way_dropped(), 0U);
}

TEST_F(peer_links_test, cancel_the_blocking_queries_of_who_has_gone) {
  caf::scoped_actor self(a.system());
  for (std::uint64_t ticket = 1; ticket <= 3; ++ticket)
    self->request(a.to("b").router, caf::infinite, blocking_get(ticket));
  ASSERT_TRUE(eventually([&] { return b.traffic().requests == 3; }));
  a.knows({});
  EXPECT_TRUE(eventually([&] { return b.traffic().cancelled == 3; }));
}

TEST_F(peer_links_test, forget_a_server_that_is_not_known_any_more) {
  ASSERT_TRUE(a.get("b", "x"));
  const auto held = a.to("b").router;
  auto waiting = std::async(std::launch::async, [&] { return a.get("b", "silent"); });
  ASSERT_TRUE(eventually([&] { return b.traffic().requests == 2; }));
  a.knows({});
  EXPECT_FALSE(a.directory()->find({"b"}));
  const auto lost = waiting.get();
  ASSERT_FALSE(lost);
  EXPECT_EQ(m::text_of(lost.error()), "rpc error making call: EOF");
  EXPECT_TRUE(eventually([&] { return b.statuses().inbound() == 0; }));
}

TEST_F(peer_links_test, say_why_a_server_cannot_be_reached) {
  std::uint16_t gone = 0;
  {
    test_node c({.id = "c", .links = quick_options()});
    gone = c.port();
  }
  a.knows({known_server("c", gone)});
  const auto answer = a.get("c", "x");
  ASSERT_FALSE(answer);
  EXPECT_EQ(m::text_of(answer.error()),
            "rpc error getting client: failed to get conn: dial tcp 127.0.0.1:" +
                std::to_string(gone) + ": connect: connection refused");
  EXPECT_EQ(answer.error().code, m::errc::not_sent);
}

TEST_F(peer_links_test, refuse_to_talk_to_another_node_than_meant) {
  a.knows({known_server("c", b.port())});
  const auto answer = a.get("c", "x");
  ASSERT_FALSE(answer);
  EXPECT_NE(answer.error().detail.find("a different node responded at this address: node-b"),
            std::string::npos);
}

TEST(peer_links, work_over_a_stream_that_shakes_hands_and_writes_in_order_to_read) {
  test_node a({.id = "a", .links = shaking_options("a")});
  test_node b({.id = "b", .links = shaking_options("b")});
  a.knows({b.as_known()});
  b.knows({a.as_known()});
  for (const auto* key : {"short", "size:100000", "short again"}) {
    const auto there = a.get("b", key);
    const auto back = b.get("a", key);
    ASSERT_TRUE(there) << there.error().detail;
    ASSERT_TRUE(back) << back.error().detail;
    EXPECT_EQ(there->entries(0).value().size(), back->entries(0).value().size());
  }
  EXPECT_EQ(a.status_to("b").connects(), 1U);
}

TEST(peer_links, greet_nobody_who_does_not_shake_hands) {
  test_node sealed({.id = "sealed", .links = shaking_options("sealed")});
  test_node plain({.id = "plain", .links = quick_options()});
  plain.knows({sealed.as_known()});
  EXPECT_FALSE(plain.get("sealed", "x"));
  EXPECT_EQ(sealed.statuses().inbound_accepted(), 0U);
  EXPECT_EQ(sealed.traffic().requests, 0U);
}

TEST(peer_links, judge_a_peer_by_what_its_stream_knows_of_it) {
  auto options = shaking_options("server");
  options.inbound_per_address_max = 1;
  test_node server({.id = "server", .links = options});
  test_node first({.id = "a", .links = shaking_options("one")});
  test_node second({.id = "b", .links = shaking_options("one")});
  test_node other({.id = "c", .links = shaking_options("another")});
  for (auto* each : {&first, &second, &other})
    each->knows({server.as_known()});
  EXPECT_TRUE(first.get("server", "x"));
  const auto refused = second.get("server", "x");
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find("too many connections"), std::string::npos);
  EXPECT_TRUE(other.get("server", "x")) << "it comes from 127.0.0.1 as well";
}

// What a request's context is at the other side.
std::string seen_context(test_node& from, const std::string& to, const m::RequestContext& said) {
  auto get = kv_get("who asks");
  *get.mutable_context() = said;
  std::string seen;
  caf::scoped_actor self(from.system());
  self->request(from.to(to).router, patience, get)
      .receive([&](const m::KvEntries& found) { seen = found.entries(0).value(); },
               [](const caf::error& why) { ADD_FAILURE() << actors::text_of(why); });
  return seen;
}

TEST(peer_links, say_themselves_whose_own_work_a_request_is) {
  test_node server({.id = "s", .links = quick_options()});
  test_node other({.id = "o", .links = quick_options()});
  test_node client({.id = "c", .server = false, .links = quick_options()});
  other.knows({server.as_known()});
  client.knows({server.as_known()});
  m::RequestContext own;
  own.set_this_node(true);
  EXPECT_EQ(seen_context(other, "s", own),
            "other_node { name: \"node-o\" server: true datacenter: \"dc1\" }");
  EXPECT_EQ(seen_context(client, "s", own), "other_node { name: \"node-c\" datacenter: \"dc1\" }");
  m::RequestContext passed_on;
  passed_on.mutable_other_node()->set_name("node-c");
  EXPECT_EQ(seen_context(other, "s", passed_on), "other_node { name: \"node-c\" }");
  m::RequestContext claimed;
  claimed.mutable_other_node()->set_name("node-s");
  claimed.mutable_other_node()->set_server(true);
  EXPECT_EQ(seen_context(client, "s", claimed),
            "other_node { name: \"node-c\" datacenter: \"dc1\" }");
  m::RequestContext with_token;
  with_token.set_token("t");
  EXPECT_EQ(seen_context(client, "s", with_token), "token: \"t\"");
}

TEST(peer_links, let_only_servers_speak_to_a_raft_peer) {
  test_node server({.id = "s", .links = quick_options()});
  test_node client({.id = "c", .server = false, .links = quick_options()});
  client.knows({server.as_known()});
  caf::scoped_actor self(client.system());
  self->request(client.to("s").raft_peer, patience, m::ReadIndexQuery())
      .receive(
          [](const m::ReadIndexReply&) { ADD_FAILURE() << "it was answered"; },
          [](const caf::error& why) { EXPECT_EQ(actors::from_caf(why).code, m::errc::forbidden); });
  EXPECT_EQ(server.traffic().raft_requests, 0U);
}

TEST(peer_links, believe_no_server_that_does_not_prove_to_be_one) {
  auto options = quick_options();
  test_node a({.id = "a", .links = options});
  options.proves_server = [](const m::LinkGreeting& greeting, const net::peer_identity&) {
    return greeting.node_id() != "a";
  };
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  const auto refused = a.get("b", "x");
  ASSERT_FALSE(refused);
  EXPECT_NE(m::text_of(refused.error()).find("certificate is not valid for a server"),
            std::string::npos);
}

TEST(peer_link, sheds_what_the_window_and_its_queue_do_not_hold) {
  auto options = quick_options();
  options.window.in_flight_max = 4;
  options.window.queued_max = 2;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  ASSERT_TRUE(a.get("b", "x"));
  caf::scoped_actor self(a.system());
  for (int i = 0; i < 6; ++i)
    self->request(a.to("b").router, caf::infinite, kv_get("silent"));
  const auto refused = a.get("b", "x");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, m::errc::overloaded);
  EXPECT_EQ(refused.error().detail,
            "rate limit exceeded, try again later or against a different server");
  const auto status = a.status_to("b");
  EXPECT_EQ(status.in_flight(), 4U);
  EXPECT_EQ(status.queued(), 2U);
  EXPECT_EQ(status.shed(), 1U);
  EXPECT_TRUE(eventually([&] { return b.traffic().requests == 5; }));
}

TEST(peer_link, answers_for_a_request_whose_time_is_over) {
  auto options = quick_options();
  options.request_timeout = 2s;  // the other requests must not reach it on a busy machine
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  ASSERT_TRUE(a.get("b", "x"));
  const auto late = a.get("b", "silent");
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, m::errc::maybe_done);
  EXPECT_EQ(m::text_of(late.error()), "rpc error making call: i/o deadline reached");
  EXPECT_TRUE(a.get("b", "the link is still up"));
  EXPECT_EQ(a.status_to("b").losses(), 0U);
}

TEST(peer_link, refuses_a_request_that_fits_into_no_frame) {
  auto options = quick_options();
  options.frames.frame_bytes_max = 100'000;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  const auto refused = a.get("b", std::string(100'000, 'k'));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, m::errc::too_large);
}

TEST(peer_link, refuses_a_response_that_fits_into_no_frame_and_stays_connected) {
  auto options = quick_options();
  options.frames.frame_bytes_max = 100'000;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  const auto refused = a.get("b", "size:200000");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, m::errc::too_large);
  EXPECT_TRUE(a.get("b", "x").has_value());
  EXPECT_EQ(a.status_to("b").losses(), 0U);
}

TEST(peer_link, is_cut_by_a_frame_that_is_larger_than_allowed_and_comes_back) {
  auto options = quick_options();
  options.frames.frame_bytes_max = 100'000;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = quick_options()});
  a.knows({b.as_known()});
  const auto lost = a.get("b", "size:200000");
  ASSERT_FALSE(lost);
  EXPECT_EQ(m::text_of(lost.error()), "rpc error making call: EOF");
  EXPECT_TRUE(eventually([&] { return a.get("b", "x").has_value(); }));
  EXPECT_EQ(a.status_to("b").losses(), 1U);
}

TEST(peer_link, hangs_up_when_neither_side_uses_it) {
  auto options = quick_options();
  options.core.idle_timeout = 1s;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  a.knows({b.as_known()});
  ASSERT_TRUE(a.get("b", "x"));
  EXPECT_TRUE(eventually([&] { return a.status_to("b").state() == "idle"; }));
  EXPECT_TRUE(eventually([&] { return b.statuses().inbound() == 0; }));
  EXPECT_TRUE(a.get("b", "dials again"));
  EXPECT_EQ(a.status_to("b").losses(), 0U);
}

TEST(peer_link, stays_while_a_query_waits_on_it) {
  auto options = quick_options();
  options.core.idle_timeout = 1s;
  test_node a({.id = "a", .links = options});
  test_node b({.id = "b", .links = options});
  test_node unused({.id = "c", .links = options});
  a.knows({b.as_known(), unused.as_known()});
  caf::scoped_actor self(a.system());
  self->request(a.to("b").router, caf::infinite, blocking_get(77));
  ASSERT_TRUE(eventually([&] { return b.traffic().requests == 1; }));
  // A link that is used later, twice, tells that the time is over.
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(a.get("c", "x"));
    ASSERT_TRUE(eventually([&] { return a.status_to("c").state() == "idle"; }));
  }
  EXPECT_EQ(a.status_to("b").state(), "up");
  EXPECT_EQ(a.status_to("b").in_flight(), 1U);
}

TEST(peer_link, serves_a_client_that_does_not_listen) {
  test_node server({.id = "s", .links = quick_options()});
  test_node client({.id = "c", .server = false, .links = quick_options()});
  client.knows({server.as_known()});
  EXPECT_TRUE(client.get("s", "x"));
  EXPECT_TRUE(eventually([&] { return server.statuses().inbound() == 1; }));
}

}  // namespace

}  // namespace troupe::tests
