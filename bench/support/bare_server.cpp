// The least that a request can cost: one thread, epoll, and a fixed response to whatever it reads.
// Its standard input is the listening socket.
#include <array>
#include <string_view>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

int main() {
  constexpr std::string_view response = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
  const int events = ::epoll_create1(0);
  const auto watch = [events](int socket) {
    epoll_event readable{.events = EPOLLIN, .data = {.fd = socket}};
    return ::epoll_ctl(events, EPOLL_CTL_ADD, socket, &readable) == 0;
  };
  if (!watch(STDIN_FILENO))
    return 1;
  std::array<char, 4096> request{};
  for (epoll_event ready{}; ::epoll_wait(events, &ready, 1, -1) == 1;) {
    const int socket = ready.data.fd;
    if (socket == STDIN_FILENO)
      watch(::accept(socket, nullptr, nullptr));
    else if (::read(socket, request.data(), request.size()) <= 0 ||
             ::write(socket, response.data(), response.size()) < 0)
      ::close(socket);
  }
  return 1;
}
