// The block `snapshots`: where servers save their state again and again.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/cluster/snapshots/s3_settings.hpp"
#include "messages/agent/config_struct.hpp"
#include "messages/result.hpp"

namespace troupe::agent {

struct saved_snapshot_options {
  std::string path;
  actors::snapshots::s3_settings s3;  // in its place; neither: none are saved
  std::chrono::nanoseconds interval = std::chrono::hours{1};
  std::uint64_t keep = 0;
  std::chrono::nanoseconds keep_for{};  // 0: for ever
  std::vector<std::string> filter = {};

  bool are_wanted() const { return !path.empty() || !s3.bucket.empty(); }
};

// The defaults, with AWS_REGION. Credentials are looked up when they are needed.
actors::snapshots::s3_settings s3_settings_of_environment();

// Replaces `region` if AWS_REGION is set.
void take_aws_region(std::string& region);

messages::result<void> take_snapshots(const snapshots_block& from, saved_snapshot_options& to);

}  // namespace troupe::agent
