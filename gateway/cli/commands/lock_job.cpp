#include "gateway/cli/commands/lock_job.hpp"

#include <cerrno>
#include <csignal>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "gateway/cli/user_program.hpp"

namespace troupe::gateway::cli {

lock_job::~lock_job() {
  if (lent_terminal_ >= 0) {
    // Without this, a background process that takes the terminal is stopped.
    const caught_signals blocked{SIGTTOU};
    if (::tcgetpgrp(lent_terminal_) == child_.pid)
      ::tcsetpgrp(lent_terminal_, ::getpgrp());
    ::close(lent_terminal_);
  }
  if (child_.exit_descriptor >= 0)
    ::close(child_.exit_descriptor);
}

messages::result<void> lock_job::start(const std::vector<std::string>& words, bool by_shell,
                                       const actors::child_input& input) {
  std::signal(SIGCHLD, SIG_DFL);  // if ignored, exit statuses are discarded
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (reap()) {
    const auto table = read_process_table();
    for (const auto& row : with_descendants({{.pid = ::getpid()}}, table))
      earlier_children_.insert(row.pid);
  }
  const auto child = start_user_child(words, by_shell, input);
  if (!child)
    return child.error();
  child_ = *child;
  shares_our_group_ = input.is_ours;
  group_ = shares_our_group_ ? 0 : child_.pid;
  return {};
}

bool lock_job::poll() {
  if (suspend_requests_.next() && shares_our_group_)
    send({SIGCONT});
  if (kill_time_ && attention::clock::now() >= *kill_time_)
    send({SIGKILL});
  const bool has_children = reap();
  if (group_ != 0 && ::kill(-group_, 0) != 0 && errno == ESRCH)
    group_ = 0;
  if (needs_terminal_ && group_ != 0)
    lend_terminal();
  if (!status_ || group_ != 0)
    return false;
  // The scan is not atomic: it can miss a process that replaces itself by forking. Such a process
  // leaves a zombie, which the scan counts until the next poll.
  return !has_children || !has_background_process();
}

// Returns whether this process has children left.
bool lock_job::reap() {
  for (;;) {
    int status = 0;
    const pid_t pid = ::waitpid(-1, &status, WNOHANG | WUNTRACED);
    if (pid <= 0)
      return pid == 0;
    if (WIFSTOPPED(status)) {
      if (child_.pid > 0 && !earlier_children_.contains(pid))
        on_stopped(WSTOPSIG(status));
      continue;
    }
    earlier_children_.erase(pid);
    if (pid == known_member_)
      known_member_ = 0;
    if (pid == child_.pid && !status_)
      status_ = status;
  }
}

void lock_job::on_stopped(int signal) {
  if (signal == SIGTSTP)
    send({SIGCONT});
  else if (signal == SIGTTIN || signal == SIGTTOU)
    needs_terminal_ = true;
}

// A job in its own group is stopped when it uses the terminal, as for a password prompt. It gets
// the terminal only then, because other commands of our pipeline may need it, and only once we are
// in the foreground.
void lock_job::lend_terminal() {
  if (lent_terminal_ < 0)
    lent_terminal_ = ::open("/dev/tty", O_RDWR | O_CLOEXEC);
  if (::tcgetpgrp(lent_terminal_) != ::getpgrp() || ::tcsetpgrp(lent_terminal_, group_) != 0)
    return;
  // We are in the background now, where `stty tostop` would stop us for printing a message.
  std::signal(SIGTTOU, SIG_IGN);
  needs_terminal_ = false;
  send({SIGCONT});
}

bool lock_job::has_background_process() {
  if (known_member_ == 0 || ::getsid(known_member_) != ::getsid(0)) {
    const auto roots = adopted_or_started(read_process_table());
    known_member_ = roots.empty() ? 0 : roots.front().pid;
  }
  return known_member_ != 0;
}

std::vector<process_row> lock_job::adopted_or_started(const std::vector<process_row>& table) const {
  const process_row self{.pid = ::getpid(), .group = ::getpgrp(), .session = ::getsid(0)};
  std::vector<process_row> roots;
  for (const auto& row : table) {
    if (row.parent != self.pid || earlier_children_.contains(row.pid))
      continue;
    const bool is_child = row.pid == child_.pid && !status_;
    if (is_child || (row.session == self.session && (shares_our_group_ || row.group != self.group)))
      roots.push_back(row);
  }
  return roots;
}

void lock_job::send(const caught_signal& signal) const {
  const auto table = read_process_table();
  // The terminal has already signalled every process of our own group.
  const pid_t signalled_group = signal.is_from_keyboard ? ::getpgrp() : -1;
  if (group_ != 0)
    ::kill(-group_, signal.number);
  else if (table.empty() && !status_ && !signal.is_from_keyboard)
    ::kill(child_.pid, signal.number);
  for (const auto& row : with_descendants(adopted_or_started(table), table)) {
    if ((group_ == 0 || row.group != group_) && row.group != signalled_group)
      ::kill(row.pid, signal.number);
  }
}

void lock_job::terminate(const caught_signal& signal) {
  send(signal);
  send({SIGCONT});  // a stopped process cannot handle the signal
  if (!kill_time_)
    kill_time_ = attention::clock::now() + termination_grace;
}

std::string lock_job::failure_text() const {
  return exit_status_text(status_.value_or(0));
}

}  // namespace troupe::gateway::cli
