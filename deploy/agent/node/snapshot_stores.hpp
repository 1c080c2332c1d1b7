// Opens the folder or the S3 bucket that scheduled snapshots are saved to.
#pragma once

#include <filesystem>

#include "actors/cluster/snapshots/schedule_runner.hpp"
#include "deploy/agent/config/agent_snapshots.hpp"

namespace troupe::agent {

// `scratch`: a folder for a snapshot on its way to a filter or a bucket. Both are canceled while
// `cancel_descriptor` is readable. Fails with errc::bad_request if the endpoint is no URL.
messages::result<actors::snapshots::schedule_settings> open_schedule(
    const saved_snapshot_options& wanted, const std::filesystem::path& scratch,
    int cancel_descriptor);

}  // namespace troupe::agent
