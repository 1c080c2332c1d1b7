#include "actors/runtime/line_writer.hpp"

#include <condition_variable>
#include <mutex>
#include <utility>

namespace troupe::actors {

struct line_writer::queue {
  explicit queue(std::size_t limit) : bytes_max(limit) {}

  void run(const write_function& write) {
    std::unique_lock lock(mutex);
    while (true) {
      changed.wait(lock, [this] { return is_stopped || !lines.empty(); });
      if (lines.empty())
        return;
      auto batch = std::exchange(lines, {});
      const auto batch_lines = pending_lines;
      const auto batch_bytes = pending_bytes;
      lock.unlock();
      write(batch);
      batch.clear();
      lock.lock();
      pending_lines -= batch_lines;
      pending_bytes -= batch_bytes;
      is_overdue = is_overdue && pending_lines > 0;
      changed.notify_all();
    }
  }

  std::size_t bytes_max;
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<std::string> lines;
  // Both include the batch that is being written.
  std::size_t pending_lines = 0;
  std::size_t pending_bytes = 0;
  bool is_stopped = false;
  bool is_overdue = false;  // a flush has timed out
};

line_writer::line_writer(std::size_t queued_bytes_max, write_function write)
    : queue_(std::make_shared<queue>(queued_bytes_max)),
      thread_([shared = queue_, write = std::move(write)] { shared->run(write); }) {}

bool line_writer::push(std::string line) {
  {
    const std::lock_guard lock(queue_->mutex);
    if (queue_->is_stopped || queue_->pending_bytes + line.size() > queue_->bytes_max)
      return false;
    ++queue_->pending_lines;
    queue_->pending_bytes += line.size();
    queue_->lines.push_back(std::move(line));
  }
  queue_->changed.notify_all();
  return true;
}

bool line_writer::flush(std::chrono::nanoseconds timeout) {
  std::unique_lock lock(queue_->mutex);
  if (!queue_->is_overdue)
    queue_->is_overdue =
        !queue_->changed.wait_for(lock, timeout, [this] { return queue_->pending_lines == 0; });
  return !queue_->is_overdue;
}

std::size_t line_writer::stop(std::chrono::nanoseconds timeout) {
  if (!thread_.joinable())
    return 0;
  std::unique_lock lock(queue_->mutex);
  queue_->is_stopped = true;
  queue_->changed.notify_all();
  queue_->changed.wait_for(lock, timeout, [this] { return queue_->pending_lines == 0; });
  const auto pending = queue_->pending_lines;
  queue_->lines.clear();
  lock.unlock();
  // A hung disk must not keep the process from ending.
  if (pending == 0)
    thread_.join();
  else
    thread_.detach();
  return pending;
}

}  // namespace troupe::actors
