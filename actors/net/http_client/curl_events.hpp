// Runs one easy handle through libcurl's multi-socket API, and gathers its sockets and its timer
// behind one epoll descriptor. Private to this folder.
#pragma once

#include <optional>

#include <curl/curl.h>

namespace troupe::actors::http_client {

class curl_events {
 public:
  curl_events();
  ~curl_events();
  curl_events(const curl_events&) = delete;
  curl_events& operator=(const curl_events&) = delete;

  // `easy` outlives this object. False: out of descriptors or memory.
  bool start(CURL* easy);
  // Its connection stays open for the next start().
  void stop();
  int descriptor() const { return epoll_; }
  // Handles what is ready. Returns the transfer's result at its end.
  std::optional<CURLcode> advance();

 private:
  static int on_socket(CURL* easy, curl_socket_t socket, int what, void* self, void* unused);
  bool watch(int descriptor, unsigned events) const;
  bool set_timer() const;

  int epoll_;
  int timer_;
  CURLM* multi_;
  CURL* easy_ = nullptr;
};

}  // namespace troupe::actors::http_client
