// What the proxies that report traffic and the leader agree on.
#pragma once

#include <chrono>
#include <cstddef>

namespace troupe::messages {

// A report does not say how long it covers, so this cannot differ between releases.
inline constexpr std::chrono::seconds traffic_report_interval{10};
inline constexpr std::size_t traffic_service_rows_max = 1'000;

}  // namespace troupe::messages
