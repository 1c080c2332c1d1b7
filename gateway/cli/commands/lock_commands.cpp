// lock: runs a program while nobody else does.
#include <chrono>
#include <csignal>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/commands/lock_holder.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/user_program.hpp"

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
    flags.add("child-exit-code", &shows_failure, "Exit with 2 if the child fails; else with 0.")
        .add("n", &limit, "How many may hold the lock at once.")
        .add("monitor-retry", &retries,
             "How many times in a row the agent may fail to say who holds the lock, a second "
             "apart, before it counts as lost.")
        .add("name", &session_name, "Name of the lock's session; by default what is run.")
        .add("pass-stdin", &passes_input, "Let the child read the command's standard input.")
        .add("shell", &by_shell, "Run the child by a shell: that in SHELL, or /bin/sh.")
        .add("timeout", &timeout, "Give up if the lock is not there by then; 0s: never.")
        .add("try", &timeout, "Older name of -timeout.")
        .add("verbose", &is_verbose, "Say what is done.");
  }

  // Empty: nothing is wrong.
  std::string fault(const std::vector<std::string>& words) const {
    if (limit <= 0)
      return "Lock holder limit must be positive";
    if (words.size() < 2)
      return "Key prefix and child command must be specified";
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
    // Ctrl-Z would stop the command alone, and the lock be lost while the child goes on.
    const auto before = wanted_->passes_input ? SIG_DFL : std::signal(SIGTSTP, SIG_IGN);
    const bool is_done = run();
    std::signal(SIGTSTP, before);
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
    const auto child = user_program::start(
        words_, wanted_->by_shell,
        {.text = {}, .variables = {"CONSUL_LOCK_HELD=true"}, .is_ours = wanted_->passes_input});
    if (!child) {
      failed_request(*with_, "Error starting handler", child.error());
      return false;
    }
    const attention end_of_child{.descriptors = {(*child)->exit_descriptor()}};
    for (;;) {
      const auto lost = holder_.keep({signals_.descriptor(), (*child)->exit_descriptor()});
      if (end_of_child.is_called())
        return has_succeeded(**child);
      if (!lost.empty()) {
        with_->err(fmt::format("Lock lost, ending the child: {}\n", lost));
        (*child)->end();
        return false;
      }
      if (pass_signals_on(**child))
        return true;
    }
  }

  bool has_succeeded(user_program& child) const {
    const auto why = child.wait();
    if (!why.empty())
      with_->err(fmt::format("Error running handler: {}\n", why));
    say("Child terminated, releasing lock");
    return why.empty();
  }

  // True: the child has ended by one. What others mean is the child's to say.
  bool pass_signals_on(user_program& child) const {
    while (const auto signal = signals_.next()) {
      if (*signal == SIGINT || *signal == SIGTERM) {
        say("Shutdown triggered, ending the child");
        child.end(*signal);
        return true;
      }
      child.send(*signal);
    }
    return false;
  }

  const lock_wishes* wanted_;
  std::vector<std::string> words_;
  const terminal* with_;
  caught_signals signals_{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};
  lock_holder holder_;
};

int lock(const command& self, const std::vector<std::string>& args, const terminal& with) {
  lock_wishes wanted;
  api_client client;
  messages::go_flags flags;
  wanted.add_flags(flags);
  client.add_flags(flags);
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  auto words = flags.rest();
  if (const auto fault = wanted.fault(words); !fault.empty())
    return wrong_words(self, flags, fault, with);
  const auto prefix = words.front().substr(words.front().starts_with('/') ? 1 : 0);
  words.erase(words.begin());
  if (prefix.empty() && wanted.limit > 1)
    return failed_request(with, "Lock setup failed",
                          {messages::errc::bad_request, "missing prefix"});
  client.never_stale();
  if (const auto self_seen = client.expect("GET", "/v1/agent/self"); !self_seen)
    return failed_request(with, "Error querying Consul agent", self_seen.error());
  const auto name = wanted.session_name.empty()
                        ? fmt::format("Consul lock for '{}' at '{}'", fmt::join(words, " "), prefix)
                        : wanted.session_name;
  return locked_run(client, wanted, prefix, std::move(words), with).carry_out(name);
}

}  // namespace

std::vector<command> lock_commands() {
  return {
      {"lock", "Runs a command while it holds a lock", "[options] PREFIX CHILD...",
       "Waits for the lock at a prefix of the key/value store, runs the child and gives\n"
       "the lock back. Signals are passed on to the child. If the lock is lost, the child\n"
       "is asked to end, and is killed after five seconds. It finds CONSUL_LOCK_HELD=true\n"
       "in its environment.",
       "$0 lock jobs/backup ./backup.sh\n$0 lock -n=3 -timeout=1m jobs/import ./import.sh", lock},
  };
}

}  // namespace troupe::gateway::cli
