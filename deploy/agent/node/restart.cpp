#include "deploy/agent/node/restart.hpp"

#include <cerrno>
#include <climits>
#include <cstring>
#include <fstream>
#include <string>
#include <vector>

#include <spdlog/spdlog.h>
#include <sys/auxv.h>
#include <sys/time.h>
#include <unistd.h>

#include "actors/runtime/fatal.hpp"

namespace troupe::agent {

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
  // Listeners must be free for the new program, and Asio does not set this flag. Unsharing keeps
  // out those that another thread opens from here on, as when the agent is still starting.
  if (!words.empty() &&
      ::close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_UNSHARE | CLOSE_RANGE_CLOEXEC) == 0) {
    // The original path keeps the process's name. NOLINTNEXTLINE(performance-no-int-to-ptr)
    if (const auto* path = reinterpret_cast<const char*>(::getauxval(AT_EXECFN)))
      ::execv(path, arguments.data());
    ::execv("/proc/self/exe", arguments.data());
  }
  actors::fatal(std::string("failed to restart: ") + std::strerror(errno) +
                ". Start the agent again");
}

}  // namespace troupe::agent
