#include "actors/runtime/exceptions.hpp"

#include <csignal>
#include <new>
#include <stdexcept>

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <caf/stateful_actor.hpp>
#include <gtest/gtest.h>

#include "actors/runtime/isolation.hpp"
#include "tests/support/virtual_system.hpp"

namespace troupe::actors {
namespace {

caf::behavior thrower(caf::event_based_actor* self) {
  exceptions_are_fatal(*self);
  return {[](std::int32_t) { throw std::runtime_error("out of luck"); }};
}

caf::behavior stillborn(caf::event_based_actor* self) {
  exceptions_are_fatal(*self);
  throw std::runtime_error("never begun");
}

TEST(exceptions, of_an_actor_end_the_process_with_their_reason) {
  EXPECT_EXIT(
      {
        tests::virtual_system world;
        caf::anon_send(world.system.spawn(thrower), std::int32_t{1});
        world.run();
      },
      testing::KilledBySignal(SIGABRT), "out of luck");
  EXPECT_EXIT(
      {
        tests::virtual_system world;
        world.system.spawn(stillborn);
        world.run();
      },
      testing::KilledBySignal(SIGABRT), "never begun");
}

TEST(exceptions, are_isolated_unless_memory_ran_out) {
  EXPECT_TRUE(completes(fault_area::read, "a test", [] {}));
  EXPECT_FALSE(completes(fault_area::read, "a test", [] { throw std::out_of_range("bug"); }));
  EXPECT_DEATH((void)completes(fault_area::read, "a test", [] { throw std::bad_alloc(); }),
               "bad_alloc");
}

}  // namespace
}  // namespace troupe::actors
