#include "actors/system/exit_descriptor.hpp"

#include <array>
#include <cerrno>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::actors {

namespace {

// A thread waits for the process; its end of the pipe goes with it.
int watched_by_a_thread(pid_t child) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0)
    return -1;
  try {
    std::thread([child, end = ends[1]] {
      siginfo_t ended{};
      while (waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOWAIT) != 0 &&
             errno == EINTR) {
      }
      close(end);
    }).detach();
  } catch (const std::system_error&) {
    close(ends[0]);
    close(ends[1]);
    errno = EAGAIN;
    return -1;
  }
  return ends[0];
}

}  // namespace

int exit_descriptor(pid_t child) {
  const int descriptor = static_cast<int>(syscall(SYS_pidfd_open, child, 0));
  // Linux has it since 5.3, and some containers' filters do not know it.
  const bool is_missing = descriptor < 0 && (errno == ENOSYS || errno == EPERM);
  return is_missing ? watched_by_a_thread(child) : descriptor;
}

}  // namespace troupe::actors
