#include "actors/blocking_query/deadline_timer.hpp"

#include <set>
#include <utility>

#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/next_tick.hpp"
#include "actors/runtime/outside.hpp"

namespace troupe::actors::reads {

struct deadline_timer::parts : std::enable_shared_from_this<parts> {
  using time_point = std::chrono::steady_clock::time_point;

  parts(io_thread& thread, std::function<void()> work) : home(thread), on_due(std::move(work)) {}

  // A timer cannot be taken back, so none is added while an earlier one is pending.
  void arm() {
    if (deadline >= (pending.empty() ? time_point::max() : *pending.begin()))
      return;
    pending.insert(deadline);
    home.post_after(delay_until(deadline, steady_now()), [weak = weak_from_this(), at = deadline] {
      if (const auto alive = weak.lock())
        alive->on_timer(at);
    });
  }

  void on_timer(time_point at) {
    pending.erase(at);
    if (deadline > at)
      return arm();
    deadline = time_point::max();
    on_due();
  }

  io_thread& home;
  std::function<void()> on_due;
  time_point deadline = time_point::max();
  std::set<time_point> pending;
};

deadline_timer::deadline_timer(io_thread& home, std::function<void()> on_due)
    : parts_(std::make_shared<parts>(home, std::move(on_due))) {}

deadline_timer::~deadline_timer() = default;

void deadline_timer::set(std::chrono::steady_clock::time_point deadline) {
  if (!parts_)
    return;
  parts_->deadline = deadline;
  parts_->arm();
}

void deadline_timer::stop() {
  parts_.reset();
}

}  // namespace troupe::actors::reads
