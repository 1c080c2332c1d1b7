#include "actors/runtime/side_threads.hpp"

#include <memory>
#include <system_error>
#include <utility>

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

// Each may hold a large answer, so more would cost memory and end no sooner.
constexpr std::size_t running_max = 4;
// Together they get less of the processor than their I/O thread, where all want it.
constexpr int niceness = 10;

thread_local bool has_waiting_work = false;
thread_local bool next_gives_way = true;

void carry_out(const std::function<void()>& work, bool gives_way) {
  ::pthread_setname_np(::pthread_self(), "worker");  // it has inherited that of its I/O thread
  // On Linux that is the thread's own; refused, it only gives way less.
  if (gives_way)
    (void)setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), niceness);
  work();
}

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
    has_waiting_work = waiting_.size() > (running_.size() < running_max ? 1U : 0U);
  if (waiting_.empty() || running_.size() >= running_max)
    return;
  const auto next = std::make_shared<piece>(std::move(waiting_.front()));
  waiting_.pop_front();
  const auto own = running_.emplace(running_.end());
  try {
    *own = std::thread([this, own, next] {
      carry_out(next->work, next->gives_way);
      next->work = nullptr;  // what it holds may be large
      to_owner_([this, own, next] { finish(own, next->done); });
    });
  } catch (const std::system_error&) {  // the system has no thread to spare: slow, but done
    running_.erase(own);
    next->work();
    next->done();
    start_next();
  }
}

void side_threads::finish(std::list<std::thread>::iterator own, const std::function<void()>& done) {
  own->join();
  running_.erase(own);
  start_next();
  done();
}

void side_threads::stop() {
  waiting_.clear();
  for (auto& each : running_) {
    if (each.joinable())
      each.join();
  }
  running_.clear();
}

}  // namespace troupe::actors
