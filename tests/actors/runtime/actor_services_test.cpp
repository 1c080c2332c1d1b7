#include "actors/runtime/actor_services.hpp"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/runtime/actor_state.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::service_cases {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

class actor_services_test : public testing::Test {
 protected:
  actor_services_test() {
    world.advance(10s);
    peer = world.system.spawn([this](caf::event_based_actor* own) -> caf::behavior {
      return {
          [this, own](std::int32_t) { return held.emplace_back(own->make_response_promise()); },
          [](const std::string& text) { return text; },
          [this](std::size_t position, const std::string& text) { held[position].deliver(text); },
          [this](const m::SubscribeToLeadership&) { note("subscribed"); }};
    });
    handle = spawn_task({.system = &world.system,
                         .conditions = &conditions,
                         .raft_peer = tests::as_raft_peer(peer)},
                        [this](actor_of<caf::actor>* started) {
                          self = started;
                          return no_messages().unbox();
                        });
    world.run();
  }
  ~actor_services_test() override {
    caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
    caf::anon_send_exit(peer, caf::exit_reason::user_shutdown);
    world.run();
  }

  void note(const std::string& what) { events.push_back(what); }
  std::function<void()> noting(const std::string& what) {
    return [this, what] { note(what); };
  }
  std::vector<std::string> events_within(std::chrono::milliseconds time) {
    world.run();
    for (; time > 0ms; time -= 10ms)
      world.advance(10ms);
    return std::exchange(events, {});
  }
  template <class Request>
  void request(const Request& message, std::chrono::nanoseconds timeout) {
    self->post([this, message, timeout] {
      self->request(peer, timeout, message)
          .then([this](const std::string& text) { note(text); },
                [this](const caf::error& why) {
                  note(why == caf::sec::request_timeout ? "timeout" : "error");
                });
    });
    world.run();
  }
  std::size_t clock_entries() { return world.time().clock().schedule().size(); }

  condition_table conditions;
  tests::virtual_system world;
  std::vector<std::string> events;
  std::vector<caf::response_promise> held;
  caf::actor peer;
  caf::actor handle;
  actor_of<caf::actor>* self = nullptr;
};

TEST_F(actor_services_test, runs_timers_by_their_deadlines_and_then_needs_no_wakeup) {
  self->after(2s, noting("late"));
  self->after(1s, noting("first"));
  self->after(1s, noting("second"));
  EXPECT_THAT(events_within(990ms), IsEmpty());
  EXPECT_THAT(events_within(10ms), ElementsAre("first", "second"));
  EXPECT_THAT(events_within(1s), ElementsAre("late"));
  EXPECT_EQ(clock_entries(), 0U);
}

TEST_F(actor_services_test, aligns_periodic_work_whenever_it_began_and_skips_missed_ticks) {
  world.advance(130ms);
  self->every(1s, noting("slow"));
  world.advance(200ms);
  self->every(500ms, noting("fast"));
  EXPECT_THAT(events_within(660ms), ElementsAre("fast"));
  EXPECT_THAT(events_within(10ms), ElementsAre("slow", "fast"));
  EXPECT_EQ(clock_entries(), 1U);
  world.advance(1min);
  EXPECT_THAT(events_within(0ms), ElementsAre("fast", "slow"));
}

TEST_F(actor_services_test, moves_and_cancels_a_timer) {
  timer deadline(*self, noting("due"));
  deadline.fire_within(1s);
  deadline.fire_within(5s);
  EXPECT_THAT(events_within(6s), ElementsAre("due"));
  deadline.fire_within(1s);
  deadline.fire_at(self->now() + 3s);
  EXPECT_THAT(events_within(2s), IsEmpty());
  EXPECT_THAT(events_within(1s), ElementsAre("due"));
  deadline.fire_within(1s);
  deadline.cancel();
  deadline.fire_by(steady_time::max());
  EXPECT_THAT(events_within(2s), IsEmpty());
}

TEST_F(actor_services_test, serves_the_mailbox_between_runs_of_a_timer_that_is_always_due) {
  int runs = 0;
  std::optional<timer> busy;
  busy.emplace(*self, [&] {
    if (++runs == 1)
      self->post(noting("posted"));
    else
      return note("again");
    busy->fire_by(steady_time::min());
  });
  busy->fire_within(10ms);
  EXPECT_THAT(events_within(20ms), ElementsAre("posted", "again"));
}

TEST_F(actor_services_test, gives_the_clock_one_entry_for_any_number_of_requests) {
  for (int i = 0; i < 100; ++i) {
    request(std::string("ok"), 10s);
    world.advance(10ms);
  }
  EXPECT_EQ(clock_entries(), 1U);
  EXPECT_EQ(events_within(20s), std::vector<std::string>(100, "ok"));
  EXPECT_EQ(clock_entries(), 0U);
}

TEST_F(actor_services_test, times_out_each_request_at_its_own_deadline_and_drops_a_late_response) {
  request(std::string("ok"), 1s);
  request(std::int32_t{1}, 3s);
  request(std::int32_t{2}, 2s);
  EXPECT_THAT(events_within(1990ms), ElementsAre("ok"));
  EXPECT_THAT(events_within(10ms), ElementsAre("timeout"));
  caf::anon_send(peer, std::size_t{1}, std::string("late"));
  caf::anon_send(peer, std::size_t{0}, std::string("in time"));
  EXPECT_THAT(events_within(5s), ElementsAre("in time"));
}

TEST_F(actor_services_test, reports_a_retry_from_its_second_failure_until_its_success) {
  messages::result<void> outcome = m::failure{m::errc::failed, "refused"};
  self->retry("Calling home", {1s, 2s, 0}, [&](const attempt_done& done) {
    note("attempt");
    done(outcome);
  });
  EXPECT_EQ(events_within(990ms).size(), 1U);
  EXPECT_THAT(conditions.current(), IsEmpty());
  EXPECT_EQ(events_within(4010ms).size(), 3U);  // after 1, 2 and 2 s
  ASSERT_EQ(conditions.current().size(), 1U);
  EXPECT_EQ(conditions.current()[0].title, "Calling home keeps failing on {node}");
  EXPECT_EQ(conditions.current()[0].cause, "refused");
  outcome = {};
  EXPECT_EQ(events_within(10s).size(), 1U);
  EXPECT_THAT(conditions.current(), IsEmpty());
}

TEST_F(actor_services_test, runs_the_work_of_a_leader_only_in_its_term) {
  self->on_leadership([this] { note(self->leads() ? "leads" : "follows"); });
  self->every_while_leading(1s, noting("tick"));
  EXPECT_THAT(events_within(2s), ElementsAre("subscribed"));
  EXPECT_EQ(clock_entries(), 0U);
  tests::send_leadership(handle, true, 1);
  tests::send_leadership(handle, true, 1);
  world.run();
  self->after(500ms, self->in_term([this] { note("in term"); }));
  self->after(1500ms, self->in_term([this] { note("outdated"); }));
  EXPECT_THAT(events_within(1s), ElementsAre("leads", "in term", "tick"));
  tests::send_leadership(handle, true, 3);
  EXPECT_THAT(events_within(1s), ElementsAre("leads", "tick"));
  tests::send_leadership(handle, false, 4);
  EXPECT_THAT(events_within(3s), ElementsAre("follows"));
  EXPECT_EQ(clock_entries(), 0U);
}

TEST_F(actor_services_test, runs_nothing_and_holds_nothing_after_its_exit) {
  const auto witness = std::make_shared<int>();
  self->every(1s, [this, witness] { note("tick"); });
  self->retry("Calling home", {10ms, 10ms, 0}, [](const attempt_done& done) {
    done(m::failure{m::errc::failed, "refused"});
  });
  const auto from_outside = self->poster(noting("posted"));
  from_outside();
  EXPECT_THAT(events_within(50ms), ElementsAre("posted"));
  caf::anon_send_exit(handle, caf::exit_reason::user_shutdown);
  from_outside();
  EXPECT_THAT(events_within(2s), IsEmpty());
  EXPECT_EQ(witness.use_count(), 1);
  EXPECT_FALSE(self->own_node().raft_peer);
  EXPECT_THAT(conditions.current(), IsEmpty());
}

}  // namespace
}  // namespace troupe::actors::service_cases
