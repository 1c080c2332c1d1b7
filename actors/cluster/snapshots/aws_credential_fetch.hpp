// Reads or requests credentials from one source.
#pragma once

#include <cstdint>
#include <string>

#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/cluster/snapshots/s3_settings.hpp"
#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

struct fetched_credentials {
  s3_credentials keys;
  // Zero for a source that is cheap and can change at any time: it is read for every request.
  std::int64_t expires_unix_s = 0;
  std::string why_absent = {};  // without keys; empty if it is not worth reporting
};

// No keys: this machine lacks the source, and nobody asked for it. `must_exist` makes that a
// failure. Failures name the source and hold no secret.
messages::result<fetched_credentials> fetch_credentials(const credential_source& source,
                                                        const http_client::transport& over,
                                                        bool must_exist);

// A session token of IMDSv2.
messages::result<std::string> fetch_instance_token(const std::string& endpoint,
                                                   const http_client::transport& over);

}  // namespace troupe::actors::snapshots
