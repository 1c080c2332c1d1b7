#include "actors/system/crash/stopped_threads.hpp"

#include <array>
#include <charconv>
#include <string_view>

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "actors/system/crash/thread_stacks.hpp"
#include "storage/data_dir/owned_descriptor.hpp"

namespace troupe::actors::crash {

namespace {

constinit std::array<stopped_thread, 1024> other_threads;
std::atomic<bool> are_threads_listed = false;

// opendir() would allocate.
template <class Visitor>
void for_each_thread(Visitor visit) {
  const storage::owned_descriptor tasks(::open("/proc/self/task", O_RDONLY | O_CLOEXEC));
  alignas(dirent64) std::array<char, 4096> entries{};
  for (ssize_t size = 0;
       (size = ::getdents64(tasks.value(), entries.data(), entries.size())) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* entry = reinterpret_cast<const dirent64*>(&entries[at]);
      const std::string_view name = entry->d_name;
      if (pid_t id = 0; std::from_chars(name.begin(), name.end(), id).ec == std::errc())
        visit(id);
      at += entry->d_reclen;
    }
  }
}

}  // namespace

std::span<const stopped_thread> stop_other_threads() {
  struct sigaction action {};
  action.sa_sigaction = stop_this_thread;
  action.sa_flags = SA_SIGINFO;
  ::sigaction(stack_signal, &action, nullptr);
  std::size_t count = 0;
  for_each_thread([&count](pid_t id) {
    if (id != ::gettid() && ::tgkill(::getpid(), id, stack_signal) == 0 &&
        count < other_threads.size())
      other_threads[count++].id = id;
  });
  are_threads_listed = true;
  return {other_threads.data(), count};
}

void await_stacks(std::span<const stopped_thread> threads) {
  int waits_left = 100;
  for (const auto& each : threads) {
    for (; each.found == nullptr && waits_left > 0; --waits_left)
      ::poll(nullptr, 0, 10);
  }
}

void stop_this_thread(int /*number*/, siginfo_t* signal, void* interrupted) {
  const auto own = interrupted_stack(*signal, *static_cast<ucontext_t*>(interrupted));
  while (!are_threads_listed)
    ::poll(nullptr, 0, 1);
  const pid_t self = ::gettid();
  for (auto& each : other_threads) {
    if (each.id == self)
      each.found = &own;
  }
  sigset_t all;
  sigfillset(&all);
  for (;;)
    ::sigsuspend(&all);
}

fixed_text<16> thread_name(pid_t thread) {
  fixed_text<48> path;
  path.add("/proc/self/task/{}/comm", thread);
  const storage::owned_descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 16> line{};
  fixed_text<16> name;
  if (const auto size = ::read(file.value(), line.data(), line.size()); size > 0)
    name.add("{}", std::string_view(line.data(), size - 1));
  return name;
}

}  // namespace troupe::actors::crash
