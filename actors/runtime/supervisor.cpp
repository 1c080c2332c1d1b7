#include "actors/runtime/supervisor.hpp"

#include <atomic>

#include <caf/exit_reason.hpp>
#include <caf/send.hpp>
#include <fmt/core.h>

#include "actors/runtime/errors.hpp"
#include "actors/runtime/fatal.hpp"

namespace troupe::actors {

namespace {

std::atomic<bool>& is_supervising() {
  static std::atomic<bool> flag = false;
  return flag;
}

}  // namespace

void supervisor::add(caf::strong_actor_ptr actor) {
  is_supervising() = true;
  actors_.push_back(std::move(actor));
}

void supervisor::expect_exits() {
  is_supervising() = false;
}

void supervisor::stop() {
  expect_exits();
  for (; !actors_.empty(); actors_.pop_back()) {
    if (const auto actor = caf::actor_cast<caf::actor>(actors_.back()))
      caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  }
}

void check_exit(const char* actor, const caf::error& reason) {
  const bool is_planned = !reason || reason == caf::exit_reason::normal ||
                          reason == caf::exit_reason::user_shutdown ||
                          reason == caf::exit_reason::unreachable;
  if (!is_planned && is_supervising())
    fatal(fmt::format("the actor {} exited unexpectedly: {}", actor, text_of(reason)));
}

}  // namespace troupe::actors
