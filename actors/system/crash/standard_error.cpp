#include "actors/system/crash/standard_error.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <climits>
#include <cstdio>

#include <poll.h>
#include <unistd.h>

#include "actors/system/crash/fixed_text.hpp"

namespace troupe::actors::crash {

namespace {

constinit thread_local fixed_text<600> last_printed;

ssize_t print_and_remember(void* /*cookie*/, const char* bytes, std::size_t size) {
  last_printed = {};
  last_printed.add("{}", std::string_view(bytes, size));
  write_standard_error({bytes, size});
  return static_cast<ssize_t>(size);
}

}  // namespace

void write_standard_error(std::string_view text) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (!text.empty()) {
    // O_NONBLOCK would also affect the other processes that share the descriptor.
    if (pollfd writable{STDERR_FILENO, POLLOUT, 0}; ::poll(&writable, 1, 0) <= 0) {
      if (std::chrono::steady_clock::now() > deadline)
        return;
      ::poll(&writable, 1, 100);
      continue;
    }
    const auto written =
        ::write(STDERR_FILENO, text.data(), std::min<std::size_t>(text.size(), PIPE_BUF));
    if (written <= 0)
      return;
    text.remove_prefix(written);
  }
}

void intercept_stderr() {
  static std::array<char, PIPE_BUF> line;
  if (auto* stream = ::fopencookie(nullptr, "w", {nullptr, print_and_remember, nullptr, nullptr})) {
    std::setvbuf(stream, line.data(), _IOLBF, line.size());
    stderr = stream;
  }
}

std::string_view last_stderr_line() {
  const auto text = last_printed.view();
  return text.substr(0, text.find('\n'));
}

}  // namespace troupe::actors::crash
