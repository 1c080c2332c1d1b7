#include "deploy/agent/config/agent_snapshots.hpp"

#include <cstdlib>

namespace troupe::agent {

using messages::errc;
using messages::failure;

actors::snapshots::s3_settings s3_settings_of_environment() {
  actors::snapshots::s3_settings found;
  take_aws_region(found.region);
  return found;
}

void take_aws_region(std::string& region) {
  if (const char* given = std::getenv("AWS_REGION"); given != nullptr && *given != '\0')
    region = given;
}

messages::result<void> take_snapshots(const snapshots_block& from, saved_snapshot_options& to) {
  const auto wrong = [](const char* why) { return failure{errc::bad_request, why}; };
  const auto& store = from.aws_storage;
  to = {.path = from.path,
        .s3 = {.bucket = store.s3_bucket,
               .region = store.s3_region,
               .endpoint = store.s3_endpoint,
               .key_prefix = store.s3_key_prefix,
               .credentials = {store.access_key_id, store.secret_access_key, {}},
               .server_side_encryption = store.s3_server_side_encryption,
               .enable_kms = store.s3_enable_kms,
               .kms_key = store.s3_kms_key},
        .interval = from.interval,
        .keep = static_cast<std::uint64_t>(from.keep),
        .keep_for = from.keep_for,
        .filter = from.filter};
  if (!to.are_wanted())
    return wrong("snapshots: either path (a directory) or aws_storage.s3_bucket must be set");
  if (!to.path.empty() && !to.s3.bucket.empty())
    return wrong("snapshots: path and aws_storage cannot both be set");
  if (!to.filter.empty() &&
      (to.filter.front().empty() || to.filter.front().find(" -") != std::string::npos))
    return wrong(
        R"(snapshots.filter must list a program and its arguments, as ["age", "-r", "KEY"] does)");
  if (!to.s3.kms_key.empty() && !to.s3.enable_kms)
    return wrong("snapshots.aws_storage: s3_kms_key needs s3_enable_kms");

  return {};
}

}  // namespace troupe::agent
