// The job that `lock` runs: its child and all descendants, including background processes and
// those that start their own process group. Only a daemon leaves the job: a process that has
// called setsid() and whose parent has exited.
//
// The job has its own process group, unless it reads our standard input: then it shares ours, so
// that the terminal treats both as one foreground job. This process becomes the subreaper of the
// job's orphans and reaps all of its own children, so there can be only one job at a time.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/system/child_process.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/process_table.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

class lock_job {
 public:
  lock_job() = default;
  ~lock_job();
  lock_job(const lock_job&) = delete;
  lock_job& operator=(const lock_job&) = delete;

  // Once, before anything else. Fails as user_program::start() does.
  messages::result<void> start(const std::vector<std::string>& words, bool by_shell,
                               const actors::child_input& input);

  // Readable when the child exits; -1 after poll() has seen that.
  int exit_descriptor() const { return status_ ? -1 : child_.exit_descriptor; }
  // Call it regularly: reaps processes, resumes stopped ones, and sends SIGKILL when it is due.
  // Returns whether the whole job has exited.
  bool poll();

  void send(const caught_signal& signal) const;
  // Like send(), and SIGKILL follows after the grace period.
  void terminate(const caught_signal& signal);

  // Of the child, once poll() has returned true. Empty, or "exit status 3", "signal: killed".
  std::string failure_text() const;

 private:
  bool reap();
  void on_stopped(int signal);
  void lend_terminal();
  bool has_background_process();
  std::vector<process_row> adopted_or_started(const std::vector<process_row>& table) const;

  // Ctrl-Z must not stop the session's renewal.
  caught_signals suspend_requests_{SIGTSTP};
  actors::child_process child_;
  bool shares_our_group_ = false;
  pid_t group_ = 0;                   // 0: shared or empty; the ID of an empty group can be reused
  std::set<pid_t> earlier_children_;  // inherited across exec(), and not part of the job
  pid_t known_member_ = 0;            // a child of ours that spares scanning /proc
  bool needs_terminal_ = false;
  int lent_terminal_ = -1;
  std::optional<int> status_;
  std::optional<attention::clock::time_point> kill_time_;
};

}  // namespace troupe::gateway::cli
