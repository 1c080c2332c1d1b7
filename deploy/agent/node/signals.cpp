#include "deploy/agent/node/signals.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"
#include "actors/telemetry/profiles/cpu_profile.hpp"

namespace troupe::agent {

namespace {

struct meaning {
  int signal;
  std::string_view name;
  std::optional<request_to_agent> request;  // unset: it asks nothing
};

constexpr std::array meanings = {
    meaning{SIGINT, "interrupt", request_to_agent::interrupt},
    meaning{SIGTERM, "terminated", request_to_agent::terminate},
    meaning{SIGHUP, "hangup", request_to_agent::reload},
    meaning{SIGUSR1, "user defined signal 1", request_to_agent::metrics},
    meaning{SIGUSR2, "user defined signal 2", std::nullopt},
    meaning{SIGALRM, "alarm clock", std::nullopt},
    meaning{SIGVTALRM, "virtual timer expired", std::nullopt},
    meaning{SIGIO, "I/O possible", std::nullopt},
    meaning{SIGPWR, "power failure", std::nullopt},
    meaning{SIGSTKFLT, "stack fault", std::nullopt},
};

sigset_t watched() {
  sigset_t all;
  sigemptyset(&all);
  for (const auto& each : meanings)
    sigaddset(&all, each.signal);
  for (int each = SIGRTMIN; each <= SIGRTMAX; ++each)
    sigaddset(&all, each);
  sigaddset(&all, SIGCHLD);
  return all;
}

// The kernel gives PID 1's main thread every orphan of the container, and any main thread the
// children from before an exec. __WNOTHREAD leaves other threads the exit status of their children.
void reap_orphans() {
  while (::waitpid(-1, nullptr, WNOHANG | __WNOTHREAD) > 0) {
  }
}

// The only kind of output that a signal handler may make.
void say(std::string_view text) {
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, text.data(), text.size());
}

std::optional<request_to_agent> meaning_of(int signal) {
  const auto known = std::find_if(meanings.begin(), meanings.end(),
                                  [signal](const meaning& one) { return one.signal == signal; });
  const bool is_request = known != meanings.end() && known->request;
  actors::log::info("agent: Caught: signal={}{}",
                    known == meanings.end() ? std::to_string(signal) : std::string(known->name),
                    is_request ? "" : " (ignored)");
  return is_request ? known->request : std::nullopt;
}

messages::failure system_failure(std::string_view what) {
  return {messages::errc::io, std::string(what) + ": " + std::strerror(errno)};
}

}  // namespace

messages::result<std::unique_ptr<signals>> signals::take_over() {
  const auto all = watched();
  pthread_sigmask(SIG_BLOCK, &all, nullptr);
  // What they tell comes back as the error of a call.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  actors::profiles::take_over_profiling_signal();
  const int caught = signalfd(-1, &all, SFD_CLOEXEC);
  if (caught < 0)
    return system_failure("failed to set up signal handling");
  std::array<int, 2> asked{};
  if (::pipe2(asked.data(), O_CLOEXEC) != 0) {
    const auto why = system_failure("failed to set up shutdown and reload handling");
    ::close(caught);
    return why;
  }
  return std::unique_ptr<signals>(new signals(caught, asked));
}

signals::~signals() {
  for (const int each : {caught_, asked_[0], asked_[1]})
    ::close(each);
}

void signals::ask(request_to_agent what) {
  [[maybe_unused]] const auto written = ::write(asked_[1], &what, sizeof what);
}

request_to_agent signals::next() {
  for (;;) {
    // Not in next_within(): enrollment polls it while this thread waits for a child of its own.
    reap_orphans();
    if (const auto asked = take(-1))
      return *asked;
  }
}

std::optional<request_to_agent> signals::next_within(std::chrono::milliseconds time) {
  const auto end = actors::steady_now() + time;
  for (auto left = time; left.count() > 0;
       left = std::chrono::ceil<std::chrono::milliseconds>(end - actors::steady_now())) {
    if (const auto asked = take(static_cast<int>(left.count())))
      return asked;
  }
  return std::nullopt;
}

// Nothing: what came asks nothing, or nothing came.
std::optional<request_to_agent> signals::take(int timeout_ms) {
  std::array<pollfd, 2> either{{{asked_[0], POLLIN, 0}, {caught_, POLLIN, 0}}};
  if (::poll(either.data(), either.size(), timeout_ms) <= 0)
    return std::nullopt;
  request_to_agent asked{};
  if ((either[0].revents & POLLIN) != 0 && ::read(asked_[0], &asked, sizeof asked) > 0)
    return asked;
  signalfd_siginfo info{};
  if ((either[1].revents & POLLIN) == 0 || ::read(caught_, &info, sizeof info) != sizeof info)
    return std::nullopt;
  last_value_ = info.ssi_code == SI_QUEUE ? info.ssi_int : 0;
  return info.ssi_signo == SIGCHLD ? std::nullopt : meaning_of(static_cast<int>(info.ssi_signo));
}

void signals::force_the_end_if_asked_again() {
  constexpr unsigned seconds_to_end_max = 45;  // two pools are told of a leave, one after the other
  const auto force = [](int signal) {
    say(signal == SIGALRM ? "==> graceful shutdown timed out; exiting\n"
                          : "==> received a second shutdown signal; exiting immediately\n");
    _exit(1);
  };
  std::signal(SIGALRM, SIG_IGN);  // discards a pending one, which is not this timeout
  sigset_t forcing;
  sigemptyset(&forcing);
  for (const int each : {SIGINT, SIGTERM, SIGALRM}) {
    std::signal(each, force);
    sigaddset(&forcing, each);
  }
  pthread_sigmask(SIG_UNBLOCK, &forcing, nullptr);
  alarm(seconds_to_end_max);
}

void signals::cancel_shutdown_timeout() {
  alarm(0);
}

}  // namespace troupe::agent
