#include "gateway/cli/attention.hpp"

#include <algorithm>
#include <cerrno>
#include <limits>

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace troupe::gateway::cli {

namespace {

// For poll(), not less than is left.
int milliseconds_until(attention::clock::time_point end) {
  constexpr std::chrono::milliseconds longest{std::numeric_limits<int>::max()};
  const auto now = attention::clock::now();
  if (end <= now)
    return 0;
  if (end - now >= longest)
    return -1;
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(end - now).count());
}

}  // namespace

bool attention::is_called() const {
  attention now{.descriptors = descriptors, .until = clock::now()};
  return wait_for(-1, 0, now) == end_of_wait::called;
}

end_of_wait wait_for(int descriptor, short events, attention& minding) {
  std::vector<pollfd> all{{descriptor, events, 0}};
  for (const int each : minding.descriptors)
    all.push_back({each, POLLIN, 0});
  for (;;) {
    const int ready = ::poll(all.data(), all.size(), milliseconds_until(minding.until));
    // Whoever sends without a pause must not hide a signal.
    if (ready > 0 && std::any_of(all.begin() + 1, all.end(),
                                 [](const pollfd& each) { return each.revents != 0; }))
      return end_of_wait::called;
    if (ready > 0)
      return end_of_wait::ready;
    if (ready < 0 && errno == EINTR)
      continue;
    const auto next = ready == 0 && minding.when_due ? minding.when_due() : std::nullopt;
    if (!next)
      return end_of_wait::too_late;
    minding.until = *next;
  }
}

caught_signals::caught_signals(std::initializer_list<int> which) {
  sigset_t caught;
  sigemptyset(&caught);
  for (const int each : which) {
    struct sigaction action {};
    if (each != SIGHUP || ::sigaction(each, nullptr, &action) != 0 || action.sa_handler != SIG_IGN)
      sigaddset(&caught, each);
  }
  pthread_sigmask(SIG_BLOCK, &caught, &before_);
  descriptor_ = signalfd(-1, &caught, SFD_CLOEXEC | SFD_NONBLOCK);
}

// What came and was not read has been answered by the end that is under way.
caught_signals::~caught_signals() {
  while (next()) {
  }
  ::close(descriptor_);
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

std::optional<int> caught_signals::next() const {
  const auto caught = next_with_origin();
  return caught ? std::optional(caught->number) : std::nullopt;
}

std::optional<caught_signal> caught_signals::next_with_origin() const {
  signalfd_siginfo caught{};
  if (::read(descriptor_, &caught, sizeof caught) != sizeof caught)
    return std::nullopt;
  const auto number = static_cast<int>(caught.ssi_signo);
  return caught_signal{number,
                       caught.ssi_code == SI_KERNEL && (number == SIGINT || number == SIGQUIT)};
}

}  // namespace troupe::gateway::cli
