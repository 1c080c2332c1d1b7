#include "actors/runtime/supervisor.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gtest/gtest.h>

#include "actors/runtime/actor_state.hpp"
#include "actors/runtime/errors.hpp"

namespace troupe::actors::supervisor_cases {
namespace {

// Returns once the actor has exited.
void run(const std::function<void(supervisor&, const caf::actor&)>& end) {
  caf::actor_system_config config;
  caf::actor_system system(config);
  supervisor owner;
  const caf::actor actor = owner.own(
      spawn_task({&system}, [](actor_of<caf::actor>*) { return caf::behavior{[](int) {}}; }));
  end(owner, actor);
  system.await_all_actors_done();
  owner.stop();
}

void send_error(supervisor& /*owner*/, const caf::actor& actor) {
  caf::anon_send(actor, to_caf({messages::errc::failed, "the cause"}));
}

TEST(supervisor, ends_the_process_only_for_an_unplanned_exit) {
  run([](supervisor& owner, const caf::actor&) { owner.stop(); });
  run([](supervisor& owner, const caf::actor& actor) {
    supervisor::expect_exits();
    send_error(owner, actor);
  });
  EXPECT_EXIT(run(send_error), testing::ExitedWithCode(1), "task exited unexpectedly: the cause");
}

}  // namespace
}  // namespace troupe::actors::supervisor_cases
