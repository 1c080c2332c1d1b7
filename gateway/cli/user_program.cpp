#include "gateway/cli/user_program.hpp"

#include <cctype>
#include <cstring>

#include <fmt/format.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gateway/cli/attention.hpp"
#include "gateway/cli/environment.hpp"

namespace troupe::gateway::cli {

using namespace std::chrono_literals;

// As Go says it.
std::string exit_status_text(int status) {
  if (status != -1 && WIFEXITED(status))
    return WEXITSTATUS(status) == 0 ? "" : fmt::format("exit status {}", WEXITSTATUS(status));
  std::string name = ::strsignal(WTERMSIG(status));
  name.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(name.front())));
  return "signal: " + name;
}

messages::result<actors::child_process> start_user_child(const std::vector<std::string>& words,
                                                         bool by_shell,
                                                         const actors::child_input& input) {
  const std::vector<std::string> line{from_environment("SHELL", "/bin/sh"), "-c",
                                      fmt::format("{}", fmt::join(words, " "))};
  return actors::start_child(by_shell ? line : words, input, actors::child_output::ours);
}

messages::result<std::unique_ptr<user_program>> user_program::start(
    const std::vector<std::string>& words, bool by_shell, const actors::child_input& input) {
  const auto child = start_user_child(words, by_shell, input);
  if (!child)
    return child.error();
  return std::unique_ptr<user_program>(new user_program(*child));
}

user_program::~user_program() {
  if (!has_ended_)
    end();
  ::close(child_.exit_descriptor);
}

std::string user_program::wait() {
  has_ended_ = true;
  return exit_status_text(actors::take_exit_status(child_.pid));
}

bool user_program::is_there() const {
  return !has_ended_ || ::kill(-child_.pid, 0) == 0;
}

void user_program::end(int signal) {
  constexpr auto look_again = 20ms;  // nothing tells of the end of a group
  const auto last = attention::clock::now() + termination_grace;
  ::kill(-child_.pid, signal);
  ::kill(-child_.pid, SIGCONT);  // a stopped process cannot handle the signal
  while (is_there() && attention::clock::now() < last) {
    attention until_then{.until = has_ended_ ? attention::clock::now() + look_again : last};
    const int descriptor = has_ended_ ? -1 : child_.exit_descriptor;
    if (wait_for(descriptor, POLLIN, until_then) == end_of_wait::ready)
      wait();
  }
  if (!is_there())
    return;
  ::kill(-child_.pid, SIGKILL);
  if (!has_ended_)
    wait();
}

}  // namespace troupe::gateway::cli
