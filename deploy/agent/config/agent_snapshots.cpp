#include "deploy/agent/config/agent_snapshots.hpp"

#include <cstdlib>

#include "deploy/agent/config/agent_config_take.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;

actors::snapshots::s3_settings s3_settings_of_environment() {
  actors::snapshots::s3_settings found;
  if (const char* region = std::getenv("AWS_REGION"); region != nullptr && *region != '\0')
    found.region = region;
  return found;
}

messages::result<void> take_snapshots(const messages::SnapshotsConfig& from,
                                      saved_snapshot_options& to) {
  const auto wrong = [](const char* why) { return failure{errc::bad_request, why}; };
  to.path = from.path();
  if (from.has_aws_storage()) {
    const auto& bucket = from.aws_storage();
    to.s3 = s3_settings_of_environment();
    to.s3.bucket = bucket.s3_bucket();
    take(bucket.has_s3_region(), bucket.s3_region(), to.s3.region);
    take(bucket.has_s3_key_prefix(), bucket.s3_key_prefix(), to.s3.key_prefix);
    take(bucket.has_s3_endpoint(), bucket.s3_endpoint(), to.s3.endpoint);
    take(bucket.has_access_key_id(), bucket.access_key_id(), to.s3.credentials.key_id);
    take(bucket.has_secret_access_key(), bucket.secret_access_key(), to.s3.credentials.secret);
    to.s3.server_side_encryption = bucket.s3_server_side_encryption();
    to.s3.enable_kms = bucket.s3_enable_kms();
    to.s3.kms_key = bucket.s3_kms_key();
  }
  take(from.has_interval(), from.interval(), to.interval);
  take(from.has_keep(), from.keep(), to.keep);
  take(from.has_keep_for(), from.keep_for(), to.keep_for);
  if (!to.are_wanted())
    return wrong("snapshots: either path (a directory) or aws_storage.s3_bucket must be set");
  if (!to.path.empty() && !to.s3.bucket.empty())
    return wrong("snapshots: path and aws_storage cannot both be set");
  if (!to.s3.kms_key.empty() && !to.s3.enable_kms)
    return wrong("snapshots.aws_storage: s3_kms_key needs s3_enable_kms");
  if (to.interval < std::chrono::seconds{1})
    return wrong("snapshots.interval must be at least 1s");
  if (from.keep() < 0 || from.keep_for() < 0)
    return wrong("snapshots.keep and keep_for cannot be negative");
  return {};
}

}  // namespace troupe::agent
