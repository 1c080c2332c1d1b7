// Where the Kubernetes API server is and how to authenticate to it: by a kubeconfig file, or by the
// pod's service account.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "deploy/agent/cloud_join/api_session.hpp"
#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "messages/result.hpp"

namespace troupe::agent::cloud_join {

struct cluster_access {
  std::string server;
  std::string authorization;  // the header; empty: none
  http::transfer_options options;
  // Unix time; the maximum if the plugin names none. Unset: no exec plugin has run.
  std::optional<std::int64_t> plugin_expiry_ns = {};
};

// Runs the user's exec credential plugin, if there is one.
messages::result<cluster_access> find_cluster_access(const cloud_entry& entry,
                                                     api_session& session);

}  // namespace troupe::agent::cloud_join
