// How long a session's commands wait for a leader, in virtual time.
#include <optional>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/rpc/writes.hpp"
#include "actors/session/requests.hpp"
#include "actors/session/session_keeper_actor.hpp"
#include "tests/storage/replica.hpp"
#include "tests/support/played_actor.hpp"
#include "tests/support/played_raft_peer.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors::session {
namespace {

using namespace std::chrono_literals;

TEST(session_keeper, waits_for_a_leader_as_long_as_it_was_configured) {
  tests::virtual_system world;
  std::optional<caf::typed_response_promise<m::ReadIndexReply>> waiting;
  const auto raft = world.system.spawn([&waiting](raft_peer_actor::pointer self) {
    return tests::played<raft_peer_actor>(
        [&waiting, self](const m::ReadIndexQuery&) -> caf::result<m::ReadIndexReply> {
          waiting = self->make_response_promise<m::ReadIndexReply>();
          return *waiting;
        },
        [&waiting](const m::RaftMessage&) {
          waiting->deliver(to_caf({m::errc::no_leader, "No cluster leader"}));
        });
  });
  const auto state_machine = world.system.spawn(
      [] { return tests::played<state_machine_actor>([](const m::SubscribeToChanges&) {}); });
  node_context node{&world.system};
  node.raft_peer = tests::as_raft_peer(raft);
  node.state_machine = state_machine;
  node.hold_timeout = 1min;
  const auto keeper = start(node, {});

  std::string answered;
  const auto asking = world.system.spawn([&](caf::event_based_actor* self) {
    self->request(keeper, caf::infinite, m::SessionRenew{})
        .then([&](const m::Sessions&) { answered = "renewed"; },
              [&](const caf::error& why) { answered = from_caf(why).detail; });
  });
  world.run();
  world.advance(59s);
  EXPECT_EQ(answered, "");
  ASSERT_TRUE(waiting);
  caf::anon_send(raft, m::RaftMessage{});
  world.run();
  EXPECT_EQ(answered, "No cluster leader");

  waiting.reset();
  for (const auto& each : {caf::actor_cast<caf::actor>(keeper), caf::actor_cast<caf::actor>(raft),
                           caf::actor_cast<caf::actor>(state_machine), asking})
    caf::anon_send_exit(each, caf::exit_reason::user_shutdown);
  world.run();
}

TEST(session_keeper, a_renewal_counts_on_arrival_even_if_it_is_never_confirmed) {
  const tests::temporary_directory folder;
  storage::tests::replica stored(folder.path());
  m::SessionRenew renewal;
  renewal.set_id("00000000-0000-0000-0000-000000000001");
  m::Command command;
  command.mutable_register_()->set_node("n1");
  command.mutable_register_()->set_address("10.0.0.1");
  stored.run(command);
  auto& session = *command.mutable_session_create()->mutable_session();
  session.set_id(renewal.id());
  session.set_node("n1");
  session.set_behavior("release");
  session.set_ttl("10s");
  stored.run(command);

  tests::virtual_system world;
  int destroyed = 0;
  node_context node{&world.system};
  node.state = &stored.machine().state();
  node.raft_peer = tests::as_raft_peer(world.system.spawn([&destroyed] {
    return tests::played<raft_peer_actor>([&destroyed](const m::Propose&) {
      ++destroyed;
      return m::CommandResult{};
    });
  }));
  node.state_machine = world.system.spawn(
      [] { return tests::played<state_machine_actor>([](const m::SubscribeToChanges&) {}); });
  const auto keeper = start(node, {});
  tests::send_leadership(keeper, true);
  world.run();
  world.advance(15s);
  caf::anon_send(keeper, renewal);
  world.run();
  world.advance(19s);
  EXPECT_EQ(destroyed, 0);
  world.advance(2s);
  EXPECT_EQ(destroyed, 1);

  caf::anon_send_exit(keeper, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(node.raft_peer, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(node.state_machine, caf::exit_reason::user_shutdown);
  world.run();
}

}  // namespace
}  // namespace troupe::actors::session
