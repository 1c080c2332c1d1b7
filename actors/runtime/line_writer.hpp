// A bounded queue of lines and a thread that writes them, so that producers never wait for a disk.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace troupe::actors {

class line_writer {
 public:
  // Runs on the writer's thread. It must own what it uses: if it hangs, it outlives the writer.
  using write_function = std::function<void(const std::vector<std::string>& lines)>;

  line_writer(std::size_t queued_bytes_max, write_function write);
  ~line_writer() { stop({}); }
  line_writer(const line_writer&) = delete;
  line_writer& operator=(const line_writer&) = delete;

  // Any thread. False: the queue is full or stopped, and the line is dropped.
  [[nodiscard]] bool push(std::string line);
  // Any thread. Waits until the queue is written. After one timeout it returns at once, until the
  // writer has caught up. False: lines are still pending.
  bool flush(std::chrono::nanoseconds timeout);
  // Waits until the queue is written. Returns the number of lines still pending at the timeout.
  std::size_t stop(std::chrono::nanoseconds timeout);

 private:
  struct queue;

  std::shared_ptr<queue> queue_;
  std::thread thread_;
};

}  // namespace troupe::actors
