#include "actors/net/http_client/curl_events.hpp"

#include <array>
#include <ctime>

#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

namespace troupe::actors::http_client {

curl_events::curl_events()
    : epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)),
      multi_(curl_multi_init()) {}

curl_events::~curl_events() {
  stop();
  curl_multi_cleanup(multi_);
  for (const int each : {timer_, epoll_}) {
    if (each >= 0)
      ::close(each);
  }
}

bool curl_events::start(CURL* easy) {
  if (multi_ == nullptr || !watch(timer_, EPOLLIN) ||
      curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, on_socket) != CURLM_OK ||
      curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this) != CURLM_OK ||
      curl_multi_add_handle(multi_, easy) != CURLM_OK)
    return false;
  easy_ = easy;
  return set_timer();
}

void curl_events::stop() {
  if (easy_ != nullptr)
    curl_multi_remove_handle(multi_, easy_);
  easy_ = nullptr;
}

std::optional<CURLcode> curl_events::advance() {
  std::array<epoll_event, 8> events{};
  const int count = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 0);
  for (int i = 0; i < count; ++i) {
    const int ready = events[i].data.fd;
    int running = 0;
    // Without a mask libcurl polls the socket itself, and reads a response before it sends more.
    if (curl_multi_socket_action(multi_, ready == timer_ ? CURL_SOCKET_TIMEOUT : ready, 0,
                                 &running) != CURLM_OK)
      return CURLE_OUT_OF_MEMORY;
  }
  int queued = 0;
  if (const auto* const done = curl_multi_info_read(multi_, &queued))
    return done->data.result;
  return set_timer() ? std::nullopt : std::optional(CURLE_OUT_OF_MEMORY);
}

int curl_events::on_socket(CURL* /*easy*/, curl_socket_t socket, int what, void* self,
                           void* /*unused*/) {
  const auto& events = *static_cast<curl_events*>(self);
  if (what == CURL_POLL_REMOVE) {
    ::epoll_ctl(events.epoll_, EPOLL_CTL_DEL, socket, nullptr);
    return 0;
  }
  const unsigned in = (what & CURL_POLL_IN) != 0 ? unsigned{EPOLLIN} : 0U;
  const unsigned out = (what & CURL_POLL_OUT) != 0 ? unsigned{EPOLLOUT} : 0U;
  return events.watch(socket, in | out) ? 0 : -1;
}

bool curl_events::watch(int descriptor, unsigned events) const {
  epoll_event wanted{.events = events, .data = {.fd = descriptor}};
  return ::epoll_ctl(epoll_, EPOLL_CTL_MOD, descriptor, &wanted) == 0 ||
         ::epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &wanted) == 0;
}

// Setting the timer also clears an expiry.
bool curl_events::set_timer() const {
  long ms = -1;
  if (curl_multi_timeout(multi_, &ms) != CURLM_OK)
    return false;
  itimerspec due{};  // zero disarms it
  if (ms >= 0)
    due.it_value = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1'000'000 + 1};
  return ::timerfd_settime(timer_, 0, &due, nullptr) == 0;
}

}  // namespace troupe::actors::http_client
