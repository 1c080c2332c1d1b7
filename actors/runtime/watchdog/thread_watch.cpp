#include "actors/runtime/watchdog/thread_watch.hpp"

#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <pthread.h>
#include <unistd.h>

#include "actors/system/crash/thread_stacks.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors {

namespace {

counter_metric& stalls_of(const char* role) {
  return process_metrics().counter({"runtime.stalls", {{"thread", role}}},
                                   "Times that a thread was blocked for 3 s or longer.");
}

void log_stall(thread_watch::copy copied, const std::string& text) {
  if (copied == thread_watch::copy::to_stderr)
    std::fputs(text.c_str(), stderr);
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);)
    log::warn("watchdog: {}", line);
}

}  // namespace

// One thread, for as long as any other is watched.
class thread_watch::watchdog {
 public:
  static std::shared_ptr<watchdog> shared() {
    static std::mutex mutex;
    static std::weak_ptr<watchdog> current;
    const std::lock_guard lock(mutex);
    auto running = current.lock();
    if (!running)
      current = running = std::make_shared<watchdog>();
    return running;
  }

  ~watchdog() {
    std::unique_lock lock(mutex_);
    is_stopping_ = true;
    lock.unlock();
    stop_.notify_one();
    thread_.join();
  }

  void add(thread_watch* watch) {
    const std::lock_guard lock(mutex_);
    watches_.push_back(watch);
  }

  void remove(thread_watch* watch) {
    const std::lock_guard lock(mutex_);
    std::erase(watches_, watch);
  }

 private:
  void run() {
    ::pthread_setname_np(::pthread_self(), "watchdog");
    std::unique_lock lock(mutex_);
    while (!stop_.wait_for(lock, stall_core::check_interval, [this] { return is_stopping_; })) {
      std::vector<std::function<void()>> reports;
      for (auto* watch : watches_) {
        if (auto report = watch->check(std::chrono::steady_clock::now()))
          reports.push_back(std::move(report));
      }
      lock.unlock();  // a stack takes time, and the log may be what blocks
      for (const auto& report : reports)
        report();
      lock.lock();
    }
  }

  std::mutex mutex_;
  std::condition_variable stop_;
  bool is_stopping_ = false;
  std::vector<thread_watch*> watches_;
  std::thread thread_{[this] { run(); }};
};

thread_watch::thread_watch(const char* role, boost::asio::io_context* loop, copy of_stack)
    : role_(role),
      loop_(loop),
      copy_(of_stack),
      thread_id_(::gettid()),
      watchdog_(watchdog::shared()) {
  if (thread_id_ != ::getpid())  // that name is the process's
    ::pthread_setname_np(::pthread_self(), role);
  stalls_of(role);
  watchdog_->add(this);
}

thread_watch::~thread_watch() {
  watchdog_->remove(this);
}

// Returns what is to be reported, if anything. It may outlive this object.
std::function<void()> thread_watch::check(stall_core::time_point now) {
  using action = stall_core::action;
  const auto next = core_.check(has_progressed_.exchange(false) || is_idle_, now);
  const auto seconds = core_.blocked_for().count();
  if (next == action::probe && loop_ != nullptr)
    boost::asio::post(*loop_, [this] { note_progress(); });
  if (next == action::report_recovery)
    return [role = role_, id = thread_id_, seconds] {
      log::warn("watchdog: {} thread {} has recovered after at least {} s", role, id, seconds);
    };
  if (next != action::report_stall)
    return nullptr;
  stalls_of(role_).add();
  return [role = role_, id = thread_id_, seconds, copied = copy_] {
    log_stall(copied, fmt::format("{} thread {} has been blocked for at least {} s:\n{}", role, id,
                                  seconds, crash::stack_text(id)));
  };
}

}  // namespace troupe::actors
