// The current S3 credentials, renewed before they expire.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/cluster/snapshots/aws_credential_fetch.hpp"
#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

class credential_cache {
 public:
  static constexpr std::int64_t renew_before_s = 300;

  // A failure in place of the sources is the result of every get().
  explicit credential_cache(messages::result<std::vector<credential_source>> sources)
      : sources_(std::move(sources)) {}

  // The first source that delivers is the only one used from then on. If its renewal fails, the
  // previous credentials serve until they expire. An empty key ID: no source exists here.
  messages::result<s3_credentials> get(const http_client::transport& over, std::int64_t unix_now_s);
  // To append to an error after get() has found no source: " (why)", or nothing.
  std::string absence_note() const;
  // The store has rejected them: the next get() fetches anew.
  void invalidate() { cached_.reset(); }

 private:
  messages::result<fetched_credentials> fetch(const http_client::transport& over,
                                              std::int64_t unix_now_s);

  messages::result<std::vector<credential_source>> sources_;
  bool is_source_chosen_ = false;
  std::optional<fetched_credentials> cached_;
};

}  // namespace troupe::actors::snapshots
