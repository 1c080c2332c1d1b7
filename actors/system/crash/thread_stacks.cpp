#include "actors/system/crash/thread_stacks.hpp"

#include <atomic>
#include <cerrno>
#include <chrono>
#include <mutex>

#include <poll.h>
#include <unistd.h>

#include "actors/system/crash/symbols.hpp"

namespace troupe::actors::crash {

namespace {

// Whoever resets `requested_thread` decides: the handler responds, or the requester gives up.
std::atomic<pid_t> requested_thread = 0;
std::atomic<bool> is_stack_ready = false;
constinit stack requested_stack;

void on_stack_request(int /*number*/, siginfo_t* signal, void* interrupted) {
  const int saved_errno = errno;
  // First, since it may wait for the disk to read the unwind tables.
  const auto own = interrupted_stack(*signal, *static_cast<ucontext_t*>(interrupted));
  if (pid_t self = ::gettid(); requested_thread.compare_exchange_strong(self, 0)) {
    requested_stack = own;
    is_stack_ready = true;
  }
  errno = saved_errno;
}

void handle_stack_requests() {
  current_stack();  // the unwinder's first use takes a lock
  struct sigaction action {};
  action.sa_sigaction = on_stack_request;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  ::sigaction(stack_signal, &action, nullptr);
}

}  // namespace

stack stack_of(pid_t thread) {
  static std::once_flag installed;
  std::call_once(installed, handle_stack_requests);
  static std::mutex one_request;
  const std::lock_guard lock(one_request);
  is_stack_ready = false;
  requested_thread = thread;
  const bool is_sent = ::tgkill(::getpid(), thread, stack_signal) == 0;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (!is_stack_ready) {
    const bool gives_up = !is_sent || std::chrono::steady_clock::now() > deadline;
    if (gives_up && requested_thread.exchange(0) == thread)
      return {};
    ::poll(nullptr, 0, 1);
  }
  return requested_stack;
}

std::string stack_text(const stack& found, std::string_view indent) {
  if (found.depth == 0)
    return fmt::format("{}{}\n", indent, no_stack_text);
  static std::mutex one_reader;
  static symbols names;
  const std::lock_guard lock(one_reader);
  std::string text;
  for (std::size_t i = 0; i < found.depth; ++i)
    text += fmt::format("{}{}\n", indent, names.frame_line(i, found.addresses[i]).view());
  return text;
}

std::string stack_text(pid_t thread) {
  return stack_text(stack_of(thread), "  ");
}

}  // namespace troupe::actors::crash
