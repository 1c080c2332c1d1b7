#include "deploy/agent/node/snapshot_stores.hpp"

#include <memory>
#include <utility>

#include "actors/cluster/snapshots/snapshot_bucket.hpp"
#include "actors/cluster/snapshots/snapshot_folder.hpp"
#include "actors/net/http_client/curl_transport.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent {

messages::result<actors::snapshots::schedule_settings> open_schedule(
    const saved_snapshot_options& wanted, const std::filesystem::path& scratch,
    int cancel_descriptor) {
  namespace http_client = actors::http_client;
  namespace snapshots = actors::snapshots;
  snapshots::schedule_settings schedule{
      .store = nullptr,
      .interval = wanted.interval,
      .retention = {.count = wanted.keep, .age = wanted.keep_for}};
  const snapshots::snapshot_filter filter{wanted.filter, scratch, cancel_descriptor};
  if (wanted.s3.bucket.empty()) {
    schedule.store = std::make_shared<snapshots::snapshot_folder>(wanted.path, filter);
    return schedule;
  }
  auto s3 = wanted.s3;
  if (const auto query = s3.endpoint.find('?'); query != std::string::npos) {
    actors::log::warn("agent: s3_endpoint: the query is ignored");  // as in release 0.10.0
    s3.endpoint.resize(query);
  }
  auto bucket = snapshots::s3_bucket::make(
      std::move(s3),
      {.transport = std::make_shared<http_client::curl_transport>(
           http_client::curl_options{.ca_file = snapshots::process_environment("AWS_CA_BUNDLE"),
                                     .cancel_descriptor = cancel_descriptor}),
       .environment = snapshots::process_environment,
       .unix_now_s = [] { return actors::unix_now_ns() / 1'000'000'000; }});
  if (!bucket)
    return bucket.error();
  schedule.store = std::make_shared<snapshots::snapshot_bucket>(std::move(*bucket), filter);
  return schedule;
}

}  // namespace troupe::agent
