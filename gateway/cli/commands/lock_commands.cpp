// lock: runs a program while nobody else does.
#include <chrono>
#include <csignal>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/lock_holder.hpp"
#include "gateway/cli/commands/lock_job.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr int child_failed = 2;

struct lock_wishes {
  bool shows_failure = false;
  std::int64_t limit = 1;
  std::int64_t retries = 3;
  std::string session_name;
  bool passes_input = false;
  bool by_shell = true;
  std::chrono::nanoseconds timeout{0};
  bool is_verbose = false;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("child-exit-code", &shows_failure,
             "Exit with 2 if the child fails. Without this flag, its exit status is ignored.")
        .add("n", &limit,
             "Maximum number of concurrent holders. More than 1 makes the lock a semaphore.")
        .add("monitor-retry", &retries,
             "Number of times to retry a failed read of the lock, one second apart, before "
             "treating the lock as lost.")
        .add("name", &session_name,
             "Name of the lock's session. Default: derived from the command and prefix.")
        .add("pass-stdin", &passes_input, "Pass standard input to the child.")
        .add("shell", &by_shell, "Run the child in a shell. With -shell=false, run it directly.")
        .add("timeout", &timeout,
             "Maximum time to wait for the lock, such as 1m. Default: no timeout.")
        .add("try", &timeout, "Deprecated: use -timeout.")
        .add("verbose", &is_verbose, "Print progress messages.")
        .variable("SHELL", "Shell for -shell. Default: /bin/sh");
  }

  // Empty: nothing is wrong.
  std::string fault() const {
    if (limit <= 0)
      return "Lock holder limit must be positive";
    if (timeout.count() < 0)
      return "Timeout must be positive";
    if (retries < 0)
      return "Number for 'monitor-retry' must be >= 0";
    return {};
  }
};

class locked_run {
 public:
  locked_run(api_client& client, const lock_wishes& wanted, const std::string& prefix,
             std::vector<std::string> words, const terminal& with)
      : wanted_(&wanted),
        words_(std::move(words)),
        with_(&with),
        holder_(client,
                wanted.limit == 1 ? claim_alone(client, prefix)
                                  : claim_slot(client, prefix, wanted.limit),
                wanted.retries) {}

  // The exit code.
  int carry_out(const std::string& session_name) {
    say("Attempting lock acquisition");
    attention minding{.descriptors = {signals_.descriptor()}};
    if (wanted_->timeout.count() > 0)
      minding.wait_at_most(wanted_->timeout);
    const auto taken = holder_.take(session_name, minding);
    if (!taken)
      return failed_request(*with_, "Lock acquisition failed", taken.error());
    if (!*taken) {
      with_->err("Shutdown triggered or timeout during lock acquisition\n");
      return 1;
    }
    const bool is_done = run();
    if (const auto back = holder_.give_back(); !back)
      return failed_request(*with_, "Lock release failed", back.error());
    const auto clean = holder_.clean_up();
    if (!clean)
      return failed_request(*with_, "Lock cleanup failed", clean.error());
    say(*clean ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
    return is_done || !wanted_->shows_failure ? 0 : child_failed;
  }

 private:
  void say(std::string_view what) const {
    if (wanted_->is_verbose)
      with_->out(fmt::format("{}\n", what));
  }

  // Whether the child has done what it was to do, or was ended by the user.
  bool run() {
    say("Starting handler");
    lock_job job;
    const auto started = job.start(
        words_, wanted_->by_shell,
        {.text = {}, .variables = {"CONSUL_LOCK_HELD=true"}, .is_ours = wanted_->passes_input});
    if (!started) {
      failed_request(*with_, "Error starting handler", started.error());
      return false;
    }
    bool is_lost = false;
    while (!job.poll()) {
      const std::vector<int> events{signals_.descriptor(), job.exit_descriptor()};
      if (is_lost) {
        attention next_poll{.descriptors = events};
        next_poll.wait_at_most(lock_holder::poll_interval);
        wait_for(-1, 0, next_poll);
      } else if (const auto why = holder_.keep(events, [&job] { return job.poll(); });
                 !why.empty() && !job.poll()) {
        is_lost = true;
        job.terminate({SIGTERM});
        with_->err(fmt::format("Lock lost, terminating the child: {}\n", why));
      }
      forward_signals(job);
    }
    return !is_lost && (is_shutting_down_ || has_succeeded(job));
  }

  bool has_succeeded(const lock_job& job) const {
    const auto why = job.failure_text();
    if (!why.empty())
      with_->err(fmt::format("Error running handler: {}\n", why));
    say("Child terminated, releasing lock");
    return why.empty();
  }

  // Only SIGINT and SIGTERM force the job to exit: a job may use the others to reload.
  void forward_signals(lock_job& job) {
    while (const auto signal = signals_.next_with_origin()) {
      if (signal->number == SIGINT || signal->number == SIGTERM) {
        is_shutting_down_ = true;
        job.terminate(*signal);
        say("Shutdown triggered, terminating the child");
      } else if (signal->number != SIGPIPE) {
        job.send(*signal);
      }
    }
  }

  const lock_wishes* wanted_;
  std::vector<std::string> words_;
  const terminal* with_;
  // SIGPIPE, so that a closed output pipe cannot end the command before its job.
  caught_signals signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGPIPE};
  bool is_shutting_down_ = false;
  lock_holder holder_;
};

int lock(command_context& ctx) {
  lock_wishes wanted;
  wanted.add_flags(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  auto words = ctx.flags.rest();
  if (const auto fault = wanted.fault(); !fault.empty())
    return ctx.usage_error(fault);
  const auto prefix = words.front().substr(words.front().starts_with('/') ? 1 : 0);
  words.erase(words.begin());
  if (prefix.empty() && wanted.limit > 1)
    return failed_request(ctx, "Lock setup failed",
                          {messages::errc::bad_request, "missing prefix"});
  ctx.client.never_stale();
  if (const auto self_seen = ctx.client.expect("GET", "/v1/agent/self"); !self_seen)
    return failed_request(ctx, "Error querying Consul agent", self_seen.error());
  const auto name = wanted.session_name.empty()
                        ? fmt::format("Consul lock for '{}' at '{}'", fmt::join(words, " "), prefix)
                        : wanted.session_name;
  return locked_run(ctx.client, wanted, prefix, std::move(words), ctx).carry_out(name);
}

}  // namespace

std::vector<command> lock_commands() {
  return {
      {"lock", "Run a command while holding a lock", syntax::strict("[options] PREFIX CHILD..."),
       "Acquires the lock at a KV prefix, runs the child with CONSUL_LOCK_HELD=true in its "
       "environment, and releases the lock once every process of the job has exited, including "
       "background processes. A daemon that detaches with setsid is not part of the "
       "job.\n\nSIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 are forwarded to the whole job. SIGINT and "
       "SIGTERM are forwarded too, and SIGKILL follows after 5 seconds. If the lock is lost, the "
       "job gets SIGTERM, and SIGKILL after 5 seconds.",
       "$0 lock jobs/backup ./backup.sh\n$0 lock -n=3 -timeout=1m jobs/import ./import.sh", lock},
  };
}

}  // namespace troupe::gateway::cli
