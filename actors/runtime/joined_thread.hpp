// A thread for one blocking job of a command. Its owner makes the job end; destruction waits.
#pragma once

#include <functional>
#include <thread>
#include <utility>

namespace troupe::actors {

class joined_thread {
 public:
  explicit joined_thread(std::function<void()> job) : thread_(std::move(job)) {}
  ~joined_thread() { thread_.join(); }
  joined_thread(const joined_thread&) = delete;
  joined_thread& operator=(const joined_thread&) = delete;

 private:
  std::thread thread_;
};

}  // namespace troupe::actors
