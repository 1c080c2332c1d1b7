#include "actors/net/http_client/retries.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>

#include "actors/runtime/backoff.hpp"

namespace troupe::actors::http_client {

using messages::errc;
using messages::failure;
using messages::result;
using std::chrono::milliseconds;

namespace {

bool is_transient(const result<response>& outcome, const retry_policy& policy) {
  if (!outcome)
    return outcome.error().code == errc::io;
  constexpr std::array statuses{408, 429, 500, 502, 503, 504};
  return std::find(statuses.begin(), statuses.end(), outcome->status) != statuses.end() ||
         (policy.is_also_transient && policy.is_also_transient(*outcome));
}

}  // namespace

std::chrono::seconds retry_after(const response& received) {
  const auto text = received.header("retry-after");
  std::uint32_t seconds = 0;
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  return std::chrono::seconds{seconds};
}

result<response> send_with_retries(const transport& over, const std::function<request()>& make,
                                   const retry_policy& policy) {
  auto least = policy.first_pause;
  for (int attempt = 1;; ++attempt) {
    auto outcome = over.send(make());
    if (attempt >= policy.attempts || !is_transient(outcome, policy))
      return outcome;
    const milliseconds asked = outcome ? retry_after(*outcome) : std::chrono::seconds{0};
    const auto pause = std::min(std::max(least, asked), policy.pause_max);
    if (policy.on_retry)
      policy.on_retry(outcome, pause);
    if (!over.pause(pause))
      return failure{errc::unavailable, "canceled"};
    least = std::chrono::floor<decltype(least)>(
        backoff{policy.first_pause, policy.pause_max}.next(least));
  }
}

}  // namespace troupe::actors::http_client
