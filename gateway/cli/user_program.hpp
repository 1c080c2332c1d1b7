// A program that a command runs for its user; it writes where the command does.
#pragma once

#include <csignal>
#include <memory>
#include <string>
#include <vector>

#include "actors/health_prober/probes/child_process.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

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
  void send(int signal) const;

  // Waits until it has ended. Empty, or how it failed: "exit status 3", "signal: killed".
  std::string wait();
  // Asks it and what it has started to end, by this signal, and waits; what is left after a while
  // is killed. If it reads the command's own input, only the program itself can be reached.
  void end(int signal = SIGTERM);

 private:
  user_program(const actors::child_process& child, bool has_own_group)
      : child_(child), has_own_group_(has_own_group) {}
  void send_to_all(int signal) const;
  // Whether anything is left of it.
  bool is_there() const;

  actors::child_process child_;
  bool has_own_group_;
  bool has_ended_ = false;
};

}  // namespace troupe::gateway::cli
