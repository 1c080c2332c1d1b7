// A thread that runs an Asio io_context, on which sockets, timers and io_actors live together: what
// happens on one io_thread happens one after the other, without locks.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

namespace boost::asio {
class io_context;
}
namespace caf {
class actor_system;
class execution_unit;
class resumable;
}  // namespace caf

namespace troupe::actors {

class io_thread {
 public:
  // `workers`: for run_beside(). Each may hold a large response, so more would cost memory.
  explicit io_thread(caf::actor_system& system, std::size_t workers = 4);
  ~io_thread();  // stops
  io_thread(const io_thread&) = delete;
  io_thread& operator=(const io_thread&) = delete;

  boost::asio::io_context& context();

  // `role` names the thread in stacks and metrics.
  void start(const char* role = "io");
  // Ends the thread; what is still queued is dropped. Idempotent.
  void stop();

  // Runs the work on this thread, soon.
  void post(std::function<void()> work);
  // Runs the work on this thread after the delay. There is no way to take it back.
  void post_after(std::chrono::nanoseconds delay, std::function<void()> work);

  // For what would keep this thread's connections waiting: runs `work` on a worker thread, then
  // `done` on this one, where it is called from. What `work` uses has to outlive this object.
  void run_beside(std::function<void()> work, std::function<void()> done);

  // On this thread, from a timer or socket: it spares the watchdog's probe.
  void note_progress();

  // Resumes an actor on this thread. Takes over one reference.
  void schedule(caf::resumable* actor);

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::actors
