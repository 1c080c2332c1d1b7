#include "actors/net/http_client/curl_transport.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <system_error>

#include <poll.h>

#include "actors/net/http_client/transfer.hpp"
#include "actors/system/target_url.hpp"
#include "messages/error_reason.hpp"
#include "messages/network/ip_address.hpp"

namespace troupe::actors::http_client {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

result<response> send_and_wait(const request& sent, const curl_options& options) {
  const auto started = transfer::start(sent, {.ca_file = options.ca_file});
  if (!started)
    return started.error();
  std::array<::pollfd, 2> waited{
      {{options.cancel_descriptor, POLLIN, 0}, {(*started)->descriptor(), POLLIN, 0}}};
  for (;;) {
    if (::poll(waited.data(), waited.size(), -1) < 0 && errno != EINTR)
      return failure{errc::failed, "poll: " + std::generic_category().message(errno)};
    if (waited.front().revents != 0)
      return failure{errc::unavailable, "canceled"};
    if (auto outcome = (*started)->advance())
      return *std::move(outcome);
  }
}

}  // namespace

result<response> curl_transport::send(const request& sent) const {
  const auto url = parse_target_url(sent.url);
  if (!url)
    return failure{errc::failed, url.error().detail};
  auto outcome = send_and_wait(sent, options_);
  if (!outcome)
    return with_detail(outcome.error(), url->authority + ": " + outcome.error().detail);
  return outcome;
}

bool curl_transport::pause(std::chrono::milliseconds time) const {
  ::pollfd cancel{options_.cancel_descriptor, POLLIN, 0};
  const auto longest = std::chrono::milliseconds{std::numeric_limits<int>::max()};
  return ::poll(&cancel, 1, static_cast<int>(std::clamp(time, {}, longest).count())) <= 0;
}

bool is_loopback_host(std::string_view host) {
  const auto bytes = messages::ip_address_bytes(host);
  return host == "localhost" || (bytes.size() == 4 && bytes.front() == 127) ||
         bytes == messages::ip_address_bytes("::1");
}

}  // namespace troupe::actors::http_client
