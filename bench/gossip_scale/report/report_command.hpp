// `gossip_scale report`: compares the detectors for one pool, and writes an HTML page.
#pragma once

#include <atomic>
#include <string>
#include <vector>

namespace troupe::gossip_scale {

// The exit status: 2 for a wrong option or file, 1 if interrupted or if the write fails.
int report_command(const std::vector<std::string>& args, const std::atomic<bool>& stop);

}  // namespace troupe::gossip_scale
