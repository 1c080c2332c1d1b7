#include "deploy/agent/node/restart.hpp"

#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <fcntl.h>
#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/auxv.h>
#include <sys/time.h>
#include <unistd.h>

#include "actors/runtime/fatal.hpp"

namespace troupe::agent {

namespace {

// Listeners must be free for the new program, and Asio does not set FD_CLOEXEC. Unsharing keeps
// out those that another thread opens from here on, as when the agent is still starting.
bool close_descriptors_on_exec() {
  if (::close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_UNSHARE | CLOSE_RANGE_CLOEXEC) == 0)
    return true;
  // Before Linux 5.11. If a container's filter refuses to unshare, only that race remains.
  ::unshare(CLONE_FILES);
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/thread-self/fd", error), end;
       !error && each != end; each.increment(error)) {
    if (const int descriptor = std::stoi(each->path().filename()); descriptor > STDERR_FILENO)
      ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  }
  errno = error.value();
  return !error;
}

}  // namespace

void restart_process() {
  std::vector<std::string> words;
  std::ifstream command_line("/proc/self/cmdline");
  for (std::string word; std::getline(command_line, word, '\0');)
    words.push_back(word);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);

  spdlog::default_logger()->flush();
  const itimerval off{};  // a profiling timer would outlive its signal handler
  ::setitimer(ITIMER_PROF, &off, nullptr);
  if (!words.empty() && close_descriptors_on_exec()) {
    // The original path keeps the process's name. NOLINTNEXTLINE(performance-no-int-to-ptr)
    if (const auto* path = reinterpret_cast<const char*>(::getauxval(AT_EXECFN)))
      ::execv(path, arguments.data());
    ::execv("/proc/self/exe", arguments.data());
  }
  actors::fatal(std::string("failed to restart: ") + std::strerror(errno) +
                ". Start the agent again");
}

}  // namespace troupe::agent
