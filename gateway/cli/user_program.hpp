// A program that a command runs for its user; it writes where the command does.
#pragma once

#include <chrono>
#include <csignal>
#include <memory>
#include <string>
#include <vector>

#include "actors/system/child_process.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// Between the signal that asks a program to exit and SIGKILL. Shorter than the lock delay of 15 s,
// during which no other session can acquire a lost lock.
inline constexpr std::chrono::seconds termination_grace{5};

// As user_program::start(), but the caller reaps the child and closes its descriptor.
messages::result<actors::child_process> start_user_child(const std::vector<std::string>& words,
                                                         bool by_shell,
                                                         const actors::child_input& input);

// For a status from waitpid(): empty on success, else "exit status 3", "signal: killed".
std::string exit_status_text(int status);

// In a process group of its own, so `input.is_ours` must not be set.
class user_program {
 public:
  // `words` are a line for the user's shell, or with `by_shell` unset the program and its
  // arguments. Fails in the words of Go's os/exec.
  static messages::result<std::unique_ptr<user_program>> start(
      const std::vector<std::string>& words, bool by_shell, const actors::child_input& input);
  ~user_program();
  user_program(const user_program&) = delete;
  user_program& operator=(const user_program&) = delete;

  // Readable once it has ended.
  int exit_descriptor() const { return child_.exit_descriptor; }

  // Waits until it has ended. Empty, or how it failed: "exit status 3", "signal: killed".
  std::string wait();
  // Asks it and what it has started to end, by this signal, and waits; what is left after a while
  // is killed.
  void end(int signal = SIGTERM);

 private:
  explicit user_program(const actors::child_process& child) : child_(child) {}
  // Whether anything is left of it.
  bool is_there() const;

  actors::child_process child_;
  bool has_ended_ = false;
};

}  // namespace troupe::gateway::cli
