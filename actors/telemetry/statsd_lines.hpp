// An interval's metrics as a statsd server takes them: "name:value|kind", a line each. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "actors/telemetry/metrics.hpp"
#include "actors/telemetry/metrics_report.hpp"

namespace troupe::actors {

// Values of labels end the name.
std::vector<std::string> to_statsd(const metrics_reading& interval, const metrics_naming& naming);

// Labels are tags, and so are `tags`. The host is no part of any name: the server knows who sends.
std::vector<std::string> to_dogstatsd(const metrics_reading& interval, const metrics_naming& naming,
                                      const std::vector<std::string>& tags);

// Whole lines together, as many as fit. A line that is longer has a packet of its own.
std::vector<std::string> to_packets(const std::vector<std::string>& lines, std::size_t bytes_max);

}  // namespace troupe::actors
