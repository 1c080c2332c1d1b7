// Workers for what would hold up an io_thread's connections. They have a low priority, start on
// demand, and end when they have been idle for a while.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>
#include <utility>

namespace troupe::actors {

// Belongs to one thread, its owner's.
class side_threads {
 public:
  enum class purpose : std::uint8_t { computation, disk };

  // `to_owner` runs what it is given on the owner's thread, soon, or never once that has ended.
  side_threads(purpose use, std::function<void(std::function<void()>)> to_owner,
               std::size_t running_max = 4)
      : purpose_(use), to_owner_(std::move(to_owner)), running_max_(running_max) {}
  // Waits for what is under way.
  ~side_threads() { stop(); }
  side_threads(const side_threads&) = delete;
  side_threads& operator=(const side_threads&) = delete;

  // Runs `work`, then `done` on the owner's thread. A few at a time; the others wait their turn.
  void run(std::function<void()> work, std::function<void()> done);
  // Waits for what is under way and drops the rest. Once the owner's thread has ended.
  void stop();
  // Whether a computation of the calling thread waits for its turn.
  static bool are_busy();
  // The calling thread's next piece does not give way. On a busy host the others get a tenth of
  // their share, which is too little for a rare job with a deadline.
  static void keep_priority_once();

 private:
  struct piece {
    std::function<void()> work;
    std::function<void()> done;
    bool gives_way = true;
  };

  struct worker {
    enum class phase : std::uint8_t { busy, idle, ended };
    phase now = phase::busy;
    piece job;
    std::condition_variable wakeup;
    std::thread thread;
  };

  void start_next();
  bool hand_over(piece& next);
  void serve(worker& self);

  purpose purpose_;
  std::function<void(std::function<void()>)> to_owner_;
  std::size_t running_max_;
  std::size_t running_ = 0;
  std::deque<piece> waiting_;
  std::list<worker> workers_;
  std::mutex mutex_;  // of their phases, and of the next
  bool is_stopping_ = false;
};

// As io_thread::run_beside() of the calling thread, but on separate workers, so that a frozen file
// system cannot take those that large reads need. Any other thread runs both functions itself.
void run_disk_work(
    std::function<void()> work, std::function<void()> done = [] {});

}  // namespace troupe::actors
