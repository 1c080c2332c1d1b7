// Retries of an idempotent request.
#pragma once

#include <chrono>
#include <functional>

#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::http_client {

struct retry_policy {
  int attempts = 4;
  std::chrono::milliseconds first_pause{500};                      // doubled for each further retry
  std::chrono::milliseconds pause_max = std::chrono::seconds{20};  // also caps Retry-After
  // For a service with transient errors besides 408, 429, 500, 502, 503 and 504.
  std::function<bool(const response&)> is_also_transient = nullptr;
  // Called with the failed attempt, before the pause.
  std::function<void(const messages::result<response>&, std::chrono::milliseconds pause)> on_retry =
      nullptr;
};

// Zero without the header, and for its date form.
std::chrono::seconds retry_after(const response& received);

// Returns the outcome of the last attempt. `make` is called for each, so that it can sign anew.
messages::result<response> send_with_retries(const transport& over,
                                             const std::function<request()>& make,
                                             const retry_policy& policy = {});

}  // namespace troupe::actors::http_client
