#include "actors/runtime/io_thread.hpp"

#include <cstdint>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <thread>

#include <boost/asio/buffer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "actors/runtime/actor_queue.hpp"
#include "actors/runtime/bell.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/runtime/side_threads.hpp"
#include "actors/runtime/virtual_clock.hpp"
#include "actors/runtime/watchdog/thread_watch.hpp"
#include "actors/system/thread_heap.hpp"

namespace troupe::actors {

namespace {

thread_local side_threads* own_disk_workers = nullptr;

}  // namespace

void run_disk_work(std::function<void()> work, std::function<void()> done) {
  if (own_disk_workers != nullptr)
    return own_disk_workers->run(std::move(work), std::move(done));
  work();
  done();
}

struct io_thread::parts {
  parts(caf::actor_system& system, std::size_t workers)
      : actors(system), beside(side_threads::purpose::computation, post, workers) {
    listen();
  }

  void listen() {
    rung.async_read_some(boost::asio::buffer(&rings, sizeof(rings)),
                         [this](const boost::system::error_code& broken, std::size_t) {
                           if (broken)
                             return;
                           resume_actors();
                           listen();
                         });
  }
  // Sockets and timers get their turn in between, but not between the few actors of a small
  // request.
  void resume_actors() {
    if (watch)
      watch->note_progress();
    constexpr int turns_max = 4;
    const auto until = steady_now() + std::chrono::microseconds{100};
    bool has_more = actors.resume_all();
    for (int turn = 1; has_more && turn < turns_max && steady_now() < until; ++turn)
      has_more = actors.resume_all();
    if (has_more)
      boost::asio::post(io, [this] { resume_actors(); });
    collect_heap_if_due();
  }

  // Shared during schedule(). Once its actor is queued, that may finish and let the owner destroy
  // this thread before the call has returned.
  std::shared_mutex scheduling;
  boost::asio::io_context io{1};
  bell door;  // Asio's own is rung with a lock held that the woken thread needs
  boost::asio::posix::stream_descriptor rung{io, door.duplicate()};
  std::uint64_t rings = 0;
  actor_queue actors;  // ends before the context that its actors' sockets live on
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{io.get_executor()};
  std::thread thread;
  std::optional<thread_watch> watch;  // while the thread runs
  std::function<void(std::function<void()>)> post = [this](std::function<void()> done) {
    boost::asio::post(io, std::move(done));
  };
  side_threads beside;
  side_threads disk{side_threads::purpose::disk, post};
};

io_thread::io_thread(caf::actor_system& system, std::size_t workers)
    : parts_(std::make_unique<parts>(system, workers)) {}

io_thread::~io_thread() {
  stop();
  const std::lock_guard await_callers(parts_->scheduling);
}

boost::asio::io_context& io_thread::context() {
  return parts_->io;
}

void io_thread::start(const char* role) {
  parts_->thread = std::thread([this, role] {
    own_disk_workers = &parts_->disk;
    parts_->watch.emplace(role, &parts_->io);
    parts_->io.run();
    parts_->watch.reset();
  });
}

void io_thread::stop() {
  parts_->work.reset();
  parts_->io.stop();
  if (parts_->thread.joinable())
    parts_->thread.join();
  parts_->beside.stop();
  parts_->disk.stop();
}

void io_thread::post(std::function<void()> work) {
  boost::asio::post(parts_->io, std::move(work));
}

void io_thread::post_after(std::chrono::nanoseconds delay, std::function<void()> work) {
  if (auto* clock = virtual_clock::installed)
    return clock->post_after(*this, delay, std::move(work));
  auto timer = std::make_shared<boost::asio::steady_timer>(parts_->io, delay);
  timer->async_wait([timer, work = std::move(work)](const boost::system::error_code& cancelled) {
    if (!cancelled)
      work();
  });
}

void io_thread::run_beside(std::function<void()> work, std::function<void()> done) {
  if (virtual_clock::installed == nullptr)
    return parts_->beside.run(std::move(work), std::move(done));
  work();
  post(std::move(done));
}

void io_thread::note_progress() {
  if (parts_->watch)
    parts_->watch->note_progress();
}

void io_thread::schedule(caf::resumable* actor) {
  const std::shared_lock keep_alive(parts_->scheduling);
  if (!parts_->actors.push(actor))
    return;
  if (parts_->io.get_executor().running_in_this_thread())
    return boost::asio::post(parts_->io, [this] { parts_->resume_actors(); });
  parts_->door.ring();
}

}  // namespace troupe::actors
