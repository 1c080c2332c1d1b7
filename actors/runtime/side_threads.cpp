#include "actors/runtime/side_threads.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <system_error>
#include <utility>

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "actors/system/thread_heap.hpp"

namespace troupe::actors {

namespace {

// A new thread costs up to a millisecond, since its heap adopts those of ended threads. An idle one
// keeps what other threads have freed of its heap.
constexpr std::chrono::seconds worker_idle_time{2};
// Longer than the pauses of periodic work.
constexpr std::chrono::seconds disk_worker_idle_time{10};

// Together they get less of the processor than their I/O thread, where all want it.
constexpr int niceness = 10;

thread_local bool has_waiting_work = false;
thread_local bool next_gives_way = true;

}  // namespace

void side_threads::run(std::function<void()> work, std::function<void()> done) {
  waiting_.push_back({std::move(work), std::move(done), std::exchange(next_gives_way, true)});
  start_next();
}

void side_threads::keep_priority_once() {
  next_gives_way = false;
}

bool side_threads::are_busy() {
  return has_waiting_work;
}

void side_threads::start_next() {
  if (purpose_ == purpose::computation)
    has_waiting_work = waiting_.size() > (running_ < running_max_ ? 1U : 0U);
  if (waiting_.empty() || running_ >= running_max_)
    return;
  auto next = std::move(waiting_.front());
  waiting_.pop_front();
  if (hand_over(next)) {
    ++running_;
    return;
  }
  next.work();  // slow, but done
  next.done();
  start_next();
}

// False: the system has no thread to spare. The oldest idle worker is preferred, so that others
// end.
bool side_threads::hand_over(piece& next) {
  std::unique_lock lock(mutex_);
  workers_.remove_if([](worker& each) {
    if (each.now == worker::phase::ended)
      each.thread.join();
    return each.now == worker::phase::ended;
  });
  // A thread cannot raise its priority again.
  const auto idle = next.gives_way ? std::ranges::find(workers_, worker::phase::idle, &worker::now)
                                   : workers_.end();
  auto& chosen = idle != workers_.end() ? *idle : workers_.emplace_back();
  chosen.job = std::move(next);
  chosen.now = worker::phase::busy;
  lock.unlock();
  chosen.wakeup.notify_one();
  try {
    if (!chosen.thread.joinable())
      chosen.thread = std::thread([this, &chosen] { serve(chosen); });
    return true;
  } catch (const std::system_error&) {
    next = std::move(chosen.job);
    workers_.pop_back();
    return false;
  }
}

void side_threads::serve(worker& self) {
  ::pthread_setname_np(::pthread_self(), "worker");  // it has inherited that of its I/O thread
  const bool stays = self.job.gives_way;
  // On Linux that is the thread's own; refused, it only gives way less.
  if (stays)
    (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), niceness);
  for (;;) {
    std::exchange(self.job.work, nullptr)();  // and frees what it holds, which may be large
    auto done = std::exchange(self.job.done, nullptr);
    std::unique_lock lock(mutex_);
    if (stays)
      self.now = worker::phase::idle;
    lock.unlock();
    to_owner_([this, done = std::move(done)] {
      --running_;
      start_next();
      done();
    });
    if (purpose_ == purpose::computation)
      collect_heap_if_due();
    lock.lock();
    if (stays)
      self.wakeup.wait_for(lock,
                           purpose_ == purpose::disk ? disk_worker_idle_time : worker_idle_time,
                           [&] { return self.now == worker::phase::busy || is_stopping_; });
    if (!self.job.work) {
      self.now = worker::phase::ended;
      return;
    }
  }
}

void side_threads::stop() {
  waiting_.clear();
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  lock.unlock();
  for (auto& each : workers_) {
    each.wakeup.notify_one();
    each.thread.join();
  }
  workers_.clear();
}

}  // namespace troupe::actors
