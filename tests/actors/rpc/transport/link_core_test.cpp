// The pure parts: when to dial, ping and give up; the window; the queue of one-way messages; the
// greeting.
#include "actors/rpc/transport/link_core.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include <gtest/gtest.h>

#include "actors/rpc/transport/failures.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/rpc/transport/handshake_queue.hpp"
#include "actors/rpc/transport/one_way_queue.hpp"
#include "actors/rpc/transport/request_window.hpp"
#include "messages/limits.hpp"
#include "messages/limits/rpc.hpp"

namespace troupe::actors::link {

namespace {

using namespace std::chrono_literals;

struct link_core_test : testing::Test {
  prng random{4711};
  link_core core{{}, random};
  time_point now{};

  link_output after(nanoseconds time, link_use use = link_use::none) {
    now += time;
    core.tick(now, use);
    return core.take_output();
  }
  int pings_until_hang_up() {
    int pings = 0;
    while (after(250ms).ping)
      ++pings;
    return pings;
  }
  void bring_up() {
    core.want(now, link_use::request);
    std::ignore = core.take_output();
    core.on_up(now);
  }
};

TEST_F(link_core_test, dials_when_wanted_and_not_before) {
  EXPECT_FALSE(after(1h).dial);
  EXPECT_TRUE(core.want(now, link_use::request));
  EXPECT_TRUE(core.take_output().dial);
  EXPECT_TRUE(core.want(now, link_use::request));
  EXPECT_FALSE(core.take_output().dial);
}

TEST_F(link_core_test, gives_up_after_three_pings_without_an_answer) {
  bring_up();
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(after(250ms).ping);
  const auto last = after(250ms);
  EXPECT_FALSE(last.ping);
  EXPECT_EQ(last.hang_up, link_output::reason::missed_pings);
  EXPECT_EQ(core.state(), link_state::backing_off);
}

TEST_F(link_core_test, stays_up_as_long_as_answers_come) {
  bring_up();
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(after(250ms).ping);
    core.on_pong(now, link_use::request);
  }
  EXPECT_EQ(core.state(), link_state::up);
}

TEST_F(link_core_test, waits_longer_for_a_server_that_has_just_been_slow) {
  bring_up();
  EXPECT_TRUE(after(250ms).ping && after(250ms).ping);
  core.on_pong(now, link_use::request);
  EXPECT_EQ(pings_until_hang_up(), 12);
  now += 30s;
  bring_up();
  EXPECT_EQ(pings_until_hang_up(), 3);
}

TEST_F(link_core_test, backs_off_longer_after_each_failure_up_to_the_limit) {
  ASSERT_TRUE(core.want(now, link_use::request));
  for (int i = 0; i < 10; ++i) {
    core.on_lost(now);
    EXPECT_FALSE(core.want(now, link_use::request));
    const auto wait = core.next_deadline() - now;
    EXPECT_GE(wait, std::min<nanoseconds>(50ms * (1 << i), 1s));
    EXPECT_LE(wait, std::min<nanoseconds>(75ms * (1 << i), 1500ms));
    EXPECT_TRUE(after(wait).dial);  // it was wanted meanwhile
  }
}

TEST_F(link_core_test, does_not_dial_again_what_nobody_wants_any_more) {
  core.want(now, link_use::request);
  std::ignore = core.take_output();
  core.on_lost(now);
  EXPECT_FALSE(after(10s).dial);
  EXPECT_EQ(core.state(), link_state::idle);
}

TEST_F(link_core_test, hangs_up_what_nobody_used_for_a_while) {
  bring_up();
  link_output output;
  for (int i = 0; i < 1000 && output.hang_up == link_output::reason::none; ++i) {
    output = after(250ms);
    core.on_pong(now, link_use::request);
  }
  EXPECT_EQ(output.hang_up, link_output::reason::unused);
  EXPECT_EQ(core.state(), link_state::idle);
  EXPECT_EQ(now.time_since_epoch(), 2min);
}

TEST_F(link_core_test, keeps_what_somebody_waits_on) {
  bring_up();
  for (int i = 0; i < 1000; ++i) {
    EXPECT_TRUE(after(250ms, link_use::background).ping);
    core.on_pong(now, link_use::request);
  }
  EXPECT_EQ(core.state(), link_state::up);
}

TEST_F(link_core_test, in_a_large_pool_pings_rarely_until_something_is_sent) {
  core.set_options(scaled_for_pool({}, 10'000));
  bring_up();
  EXPECT_TRUE(after(1s).ping);
  core.on_pong(now, link_use::watch);
  EXPECT_FALSE(after(3999ms).ping);
  EXPECT_TRUE(after(1ms).ping);
  core.on_pong(now, link_use::watch);
  core.want(now, link_use::request);
  for (int i = 0; i < 3; ++i)
    EXPECT_TRUE(after(1s).ping);
  EXPECT_EQ(after(1s).hang_up, link_output::reason::missed_pings);
}

TEST_F(link_core_test, pings_as_often_as_its_most_urgent_use_needs) {
  bring_up();
  for (const auto& [use, pause] : {std::pair<link_use, nanoseconds>{link_use::none, 4s},
                                   {link_use::background, 4s},
                                   {link_use::watch, 1s},
                                   {link_use::request, 250ms}}) {
    ASSERT_TRUE(after(core.next_deadline() - now, use).ping);
    core.on_pong(now, use);
    EXPECT_EQ(core.next_deadline() - now, pause);
  }
}

// Continuous pings would take 750 ms to 1 s.
TEST_F(link_core_test, a_request_on_a_quiet_connection_finds_a_hung_peer_within_875_ms) {
  bring_up();
  core.on_pong(now, link_use::background);
  const auto sent = now += 1s;
  while (core.state() == link_state::up) {
    core.want(now, link_use::request);  // more requests neither hasten nor delay it
    after(core.next_deadline() - now, link_use::request);
  }
  EXPECT_EQ(now - sent, 875ms);
}

TEST_F(link_core_test, responses_replace_all_pings_but_those_that_keep_the_connection_open) {
  bring_up();
  int pings = 0;
  for (int i = 0; i < 4000; ++i) {
    core.want(now, link_use::request);
    pings += after(10ms, link_use::request).ping ? 1 : 0;
    core.on_pong(now, link_use::none);
  }
  EXPECT_EQ(pings, 40s / 4s);
}

TEST_F(link_core_test, a_stream_of_one_way_messages_needs_a_ping_a_second) {
  bring_up();
  int pings = 0;
  for (int i = 0; i < 100; ++i) {
    core.want(now, link_use::watch);
    if (after(100ms).ping) {
      ++pings;
      core.on_pong(now, link_use::none);
    }
  }
  EXPECT_EQ(pings, 10);
}

TEST_F(link_core_test, waits_longer_for_each_dial_that_timed_out) {
  for (const auto expected : {1s, 2s, 4s, 8s, 10s, 10s}) {
    ASSERT_TRUE(core.want(now, link_use::request));
    EXPECT_EQ(core.dial_timeout(), expected);
    EXPECT_EQ(core.connect_timeout(), 2s);
    EXPECT_EQ(after(expected).hang_up, link_output::reason::timed_out);
    now += 1min;
  }
  bring_up();
  core.on_lost(now);
  core.want(now + 1min, link_use::request);
  EXPECT_EQ(core.dial_timeout(), 1s);
}

TEST_F(link_core_test, requests_do_not_wait_longer_for_a_dial_that_may_take_longer) {
  core.want(now, link_use::request);
  EXPECT_EQ(after(1s).hang_up, link_output::reason::timed_out);
  EXPECT_TRUE(core.want(now += 1min, link_use::request));
  EXPECT_EQ(core.next_deadline(), now + 1s);
  EXPECT_TRUE(after(1s).dial_is_late);
  EXPECT_FALSE(core.want(now, link_use::request));
  EXPECT_EQ(core.state(), link_state::dialling);
  core.on_up(now);
  EXPECT_TRUE(core.want(now, link_use::request));
}

TEST_F(link_core_test, a_long_path_gets_more_time_for_its_first_dial_and_for_pings) {
  core.want(now, link_use::request);
  core.on_connected(600ms);
  EXPECT_EQ(core.next_deadline(), now + 8 * 600ms);
  core.on_up(now += 1800ms);
  EXPECT_EQ(pings_until_hang_up(), 6 * 600ms / 250ms);
}

TEST_F(link_core_test, pings_measure_a_path_that_tcp_does_not_see_up_to_a_limit) {
  bring_up();
  for (int i = 0; i < 20; ++i)
    core.on_round_trip(5s);
  EXPECT_EQ(pings_until_hang_up(), 10s / 250ms);
}

TEST_F(link_core_test, one_prompt_pong_undoes_what_a_stall_added) {
  core.want(now, link_use::request);
  core.on_up(now += 900ms);
  core.on_round_trip(5s);
  core.on_round_trip(1ms);
  EXPECT_EQ(pings_until_hang_up(), 3);
}

TEST(scaled_for_pool, leaves_small_pools_alone_and_never_outlasts_a_servers_timeouts) {
  const link_core_options base;
  const auto small = scaled_for_pool(base, 625);
  EXPECT_EQ(small.watch_ping_interval, base.watch_ping_interval);
  EXPECT_EQ(small.dial_timeout, base.dial_timeout);
  const auto huge = scaled_for_pool(base, 1'000'000);
  EXPECT_LT(2 * std::max(huge.watch_ping_interval, huge.idle_ping_interval),
            messages::limits::link_inbound_silence_max);
  EXPECT_LT(2 * huge.ping_interval, std::chrono::seconds{10})
      << "the default rpc_handshake_timeout";
}

TEST(handshake_queue, a_flooding_address_waits_behind_the_others_and_is_dropped_first) {
  handshake_queue<int> queue;
  for (const int connection : {1, 2, 3})
    queue.push("flood", connection);
  queue.push("a", 4);
  queue.push("b", 5);
  EXPECT_EQ(queue.take_last(), 3);
  for (const int connection : {5, 4, 1, 2})
    EXPECT_EQ(queue.take_first(), connection);
  queue.push("a", 6);
  queue.push("flood", 7);
  EXPECT_EQ(queue.take_first(), 7);
}

TEST(request_window, a_light_flow_passes_a_flood_and_each_flow_keeps_its_order) {
  request_window<int> window({.in_flight_max = 1});
  const auto add = [&](int number, std::size_t flow) {
    ASSERT_TRUE(window.admit(number, {.deadline = time_point::max(), .flow = flow}));
  };
  std::vector<int> order;
  const auto serve = [&](int count) {
    for (int n = 0; n < count; ++n) {
      const auto next = window.next();
      ASSERT_TRUE(next);
      order.push_back(*window.finish(next->first));
    }
  };
  for (int number = 1; number <= 100; ++number)
    add(number, 1);
  serve(2);
  add(201, 2);
  add(202, 2);
  serve(6);
  EXPECT_EQ(order, (std::vector{1, 2, 3, 201, 4, 202, 5, 6}));
}

TEST(request_window, requests_that_wait_for_a_leader_delay_no_stale_read) {
  request_window<int> window({.in_flight_max = 1});
  const auto is_sent = [&](bool needs_leader) {
    int held = 0;
    return window.admit(held, {.deadline = time_point::max(), .needs_leader = needs_leader}) &&
           window.next();
  };
  EXPECT_TRUE(is_sent(true));
  EXPECT_FALSE(is_sent(true));
  EXPECT_TRUE(is_sent(false));
  EXPECT_FALSE(is_sent(false));
  window.set_leaderless(true);
  EXPECT_TRUE(window.next());
  EXPECT_FALSE(window.next());
}

TEST(request_window, knows_the_most_urgent_use_of_what_is_unanswered) {
  request_window<int> window({});
  const auto add = [&](link_use use) {
    int held = 0;
    return window.admit(held, {.blocking = true, .deadline = time_point::max(), .use = use});
  };
  add(link_use::background);
  const auto request = add(link_use::request);
  const auto watch = add(link_use::watch);
  ASSERT_TRUE(request && watch);
  EXPECT_EQ(window.most_urgent_use(), link_use::request);
  window.finish(*request);
  EXPECT_EQ(window.most_urgent_use(), link_use::watch);
  window.finish(*watch);
  EXPECT_EQ(window.most_urgent_use(), link_use::background);
  window.drain();
  EXPECT_EQ(window.most_urgent_use(), link_use::none);
}

TEST(request_window, a_burst_may_wait_longer_than_a_lasting_backlog) {
  request_window<int> window({.in_flight_max = 1});
  const time_point start{};
  const auto add = [&](nanoseconds at, bool blocking = false) {
    int held = 0;
    return window.admit(
        held, {.blocking = blocking, .deadline = time_point::max(), .arrived = start + at});
  };
  add(0s);
  ASSERT_TRUE(window.next());
  add(0s, true);
  EXPECT_FALSE(window.overdue(start + 1h));
  const auto first = add(1s);
  const auto second = add(5500ms);
  ASSERT_TRUE(first && second);
  EXPECT_FALSE(window.overdue(start + 6s));
  EXPECT_EQ(window.overdue(start + 6100ms), first);
  window.finish(*first);
  EXPECT_FALSE(window.overdue(start + 6500ms));
  EXPECT_EQ(window.overdue(start + 6600ms), second);
  window.finish(*second);
  const auto after_a_pause = add(7s);
  EXPECT_FALSE(window.overdue(start + 12s));
  EXPECT_EQ(window.overdue(start + 12100ms), after_a_pause);
}

TEST(request_window, agrees_with_a_simple_model) {
  for (unsigned seed = 1; seed <= 50; ++seed) {
    prng random(seed);
    request_window<int> window(
        {.in_flight_max = 4, .queued_max = 3, .queued_bytes_max = 50, .blocking_max = 2});
    std::map<request_ticket, std::pair<bool, time_point>> held;  // blocking, deadline
    std::size_t sent = 0;
    time_point now{};
    for (int step = 0; step < 400; ++step) {
      const auto dice = random() % 10;
      if (dice < 5) {
        const request_shape shape{random() % 10, random() % 4 == 0,
                                  now + nanoseconds(random() % 50 + 1), random() % 3};
        int wanted = step;
        if (const auto ticket = window.admit(wanted, shape))
          held[*ticket] = {shape.blocking, shape.deadline};
      } else if (dice < 7) {
        while (const auto next = window.next())
          ++sent;
      } else if (dice < 9 && !held.empty()) {
        const auto chosen = std::next(held.begin(), static_cast<long>(random() % held.size()));
        EXPECT_TRUE(window.finish(chosen->first));
        EXPECT_FALSE(window.finish(chosen->first));
        held.erase(chosen);
      } else {
        now += nanoseconds(random() % 20);
        for (const auto& [ticket, what] : window.expire(now)) {
          ASSERT_TRUE(held.contains(ticket)) << "seed " << seed;
          EXPECT_LE(held[ticket].second, now);
          held.erase(ticket);
        }
        for (const auto& [ticket, what] : held)
          EXPECT_GT(what.second, now) << "seed " << seed;
      }
      const auto blocking = static_cast<std::size_t>(
          std::ranges::count_if(held, [](const auto& one) { return one.second.first; }));
      ASSERT_EQ(window.blocking(), blocking);
      ASSERT_EQ(window.in_flight() + window.queued(), held.size() - blocking) << "seed " << seed;
      ASSERT_LE(window.in_flight(), 4U);
      ASSERT_LE(window.in_flight() + window.queued(), 7U);
      ASSERT_LE(blocking, 2U);
    }
    EXPECT_GT(sent, 50U);
    EXPECT_EQ(window.drain().size(), held.size());
    EXPECT_EQ(window.in_flight() + window.queued() + window.blocking(), 0U);
  }
}

TEST(one_way_queue, drops_the_oldest_when_it_is_full) {
  one_way_queue<int> queue(
      {.in_flight_max = 1, .in_flight_bytes_max = 100, .queued_max = 2, .queued_bytes_max = 100});
  EXPECT_EQ(queue.push(1, 10), 0U);
  EXPECT_EQ(queue.next()->first, 1);
  EXPECT_FALSE(queue.next());
  EXPECT_EQ(queue.push(2, 10), 0U);
  EXPECT_EQ(queue.push(3, 10), 0U);
  EXPECT_EQ(queue.push(4, 10), 1U);
  queue.on_confirmed(10);
  EXPECT_EQ(queue.next()->first, 3);
  EXPECT_EQ(queue.push(5, 95), 1U);  // 4 has to go for its bytes
  EXPECT_EQ(queue.queued_bytes(), 95U);
  EXPECT_EQ(queue.clear(), 2U);
}

TEST(one_way_queue, lets_a_message_pass_that_is_larger_than_all_together_may_be) {
  one_way_queue<int> queue(
      {.in_flight_max = 8, .in_flight_bytes_max = 100, .queued_max = 2, .queued_bytes_max = 100});
  queue.push(1, 500);
  EXPECT_EQ(queue.next()->first, 1);
  queue.push(2, 1);
  EXPECT_FALSE(queue.next());
  queue.on_confirmed(500);
  EXPECT_EQ(queue.next()->first, 2);
}

TEST(greeting, is_read_back_as_it_was_written) {
  messages::LinkGreeting own;
  own.set_protocol(1);
  own.set_node_id("id");
  own.set_process("p");
  const auto frame = frame_greeting(own);
  const auto length =
      greeting_body_length(std::string_view(frame).substr(0, greeting_header_bytes));
  ASSERT_TRUE(length);
  EXPECT_EQ(*length + greeting_header_bytes, frame.size());
  const auto read = parse_greeting(std::string_view(frame).substr(greeting_header_bytes));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->node_id(), "id");
}

TEST(greeting, refuses_what_is_none) {
  EXPECT_FALSE(greeting_body_length("GET / HT"));
  EXPECT_FALSE(greeting_body_length("TRPE"));
  using namespace std::string_view_literals;
  EXPECT_FALSE(greeting_body_length("TRPE\2\0\0\1"sv));
  EXPECT_FALSE(greeting_body_length("TRPE\1\0\xff\xff"sv));
  EXPECT_FALSE(parse_greeting(""));
  EXPECT_FALSE(parse_verdict("\xff\xff"));
}

TEST(greeting, finds_the_newest_protocol_that_both_speak) {
  const auto speaks = [](unsigned oldest, unsigned newest) {
    messages::LinkGreeting greeting;
    greeting.set_oldest_protocol(oldest);
    greeting.set_protocol(newest);
    return greeting;
  };
  EXPECT_EQ(common_protocol(speaks(2, 2), speaks(2, 2)), 2U);
  EXPECT_EQ(common_protocol(speaks(2, 4), speaks(3, 5)), 4U);
  EXPECT_EQ(common_protocol(speaks(3, 5), speaks(2, 4)), 4U);
  EXPECT_EQ(common_protocol(speaks(2, 3), speaks(4, 5)), 0U);
  EXPECT_EQ(common_protocol(speaks(0, 1), speaks(2, 2)), 0U) << "the first one says no oldest";
}

TEST(failures, tell_what_may_be_sent_again) {
  using messages::errc;
  EXPECT_EQ(no_connection("", "x:1", "EOF").code, errc::not_sent);
  EXPECT_EQ(not_ready().code, errc::not_sent);
  EXPECT_EQ(shed().code, errc::overloaded);
  EXPECT_EQ(connection_lost().code, errc::maybe_done);
  EXPECT_EQ(no_answer().code, errc::maybe_done);
  EXPECT_EQ(malformed_answer().code, errc::maybe_done);
}

}  // namespace

}  // namespace troupe::actors::link
