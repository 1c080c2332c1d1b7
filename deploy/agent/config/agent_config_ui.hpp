// The metrics and dashboard settings of ui_config.
#pragma once

#include <string>
#include <vector>

#include "gateway/http/topology/metrics_proxy.hpp"
#include "messages/agent/config.pb.h"

namespace troupe::agent {

struct checked_ui_metrics {
  gateway::ui_metrics valid;
  std::vector<std::string> warnings;
};

// Releases up to 0.11.0 started with any value, so an invalid one only turns its feature off.
checked_ui_metrics read_ui_metrics(const messages::UiConfig& given);

}  // namespace troupe::agent
