// Why a server that has never belonged to a cluster has no leader, for the status and the log.
#pragma once

#include <string>

namespace troupe::actors {

struct bootstrap_wait {
  std::string reason;        // names no node, because every caller sees it
  std::string servers = {};  // names the nodes concerned
  bool has_cluster = false;  // other servers have bootstrapped one

  bool operator==(const bootstrap_wait&) const = default;
};

}  // namespace troupe::actors
