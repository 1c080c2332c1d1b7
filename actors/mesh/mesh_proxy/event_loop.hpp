// What the sidecars of one io_context share: an epoll set, timers, buffers, name lookups and the
// way to the log. Asio's sockets need a buffer for each pending read, or an epoll_ctl for each
// wait; so the sockets are in an epoll set of their own, and Asio waits for that.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/mesh/mesh_proxy/byte_buffer.hpp"
#include "actors/telemetry/log.hpp"

namespace boost::asio {
class io_context;
}

namespace troupe::actors::mesh_proxy {

class event_watcher {
 public:
  virtual void on_events(std::uint32_t events) = 0;  // may destroy any watcher, itself too

 protected:
  ~event_watcher() = default;
};

class loop_timer;

class event_loop : public std::enable_shared_from_this<event_loop> {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  // IP addresses, best first; or none, and why.
  using resolved = std::function<void(const std::vector<std::string>&, const std::string& error)>;

  // The same one for as long as anybody holds it.
  static std::shared_ptr<event_loop> of(boost::asio::io_context& context);
  explicit event_loop(boost::asio::io_context& context);
  ~event_loop();

  // Nothing urgent shares the thread: under load Asio gets its turn only every few milliseconds,
  // which saves two system calls a wakeup.
  void dedicate() { is_dedicated_ = true; }

  // False with errno set.
  bool watch(int descriptor, std::uint32_t events, event_watcher& watcher);
  // Changes the events, and reports those that hold now once more.
  void rearm(int descriptor, std::uint32_t events);
  // Before close(), if another process may have the same socket: that would keep it in the set.
  void unwatch(int descriptor);
  void close(int descriptor);

  void post(std::function<void()> work);
  // Calls `done` later. Answers are kept for a few seconds.
  void resolve(const std::string& host, resolved done);
  // Any thread. Never waits: another thread writes the line. False: the queue is full and it is
  // dropped.
  bool log(log_level level, const std::string& line);

  scratch_buffers buffers;
  std::size_t connections = 0;  // of all its sidecars

 private:
  friend class loop_timer;
  struct parts;
  struct slot {
    event_watcher* watcher = nullptr;
    std::uint32_t generation = 0;  // tells an event of a closed descriptor from its successor's
  };
  using timer_queue = std::multimap<time_point, loop_timer*>;

  void await_events();
  bool dispatch(int timeout_ms);
  void await_timer();
  void fire_timers();

  std::unique_ptr<parts> parts_;
  std::vector<slot> slots_;  // by descriptor
  timer_queue timers_;
  time_point alarm_ = time_point::max();
  bool is_dedicated_ = false;
};

// Starting and cancelling it needs no system call, unless it becomes the earliest.
class loop_timer {
 public:
  loop_timer(event_loop& loop, std::function<void()> on_expiry)
      : loop_(loop), on_expiry_(std::move(on_expiry)) {}
  ~loop_timer() { cancel(); }
  loop_timer(const loop_timer&) = delete;
  loop_timer& operator=(const loop_timer&) = delete;

  void start(std::chrono::nanoseconds delay);
  void cancel();
  bool is_running() const { return place_.has_value(); }

 private:
  friend class event_loop;

  event_loop& loop_;
  std::function<void()> on_expiry_;  // may destroy the timer
  std::optional<event_loop::timer_queue::iterator> place_;
};

}  // namespace troupe::actors::mesh_proxy
