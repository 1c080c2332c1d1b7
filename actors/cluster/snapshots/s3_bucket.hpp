// A bucket of Amazon S3 or of a compatible store, addressed in path style. Requests are signed,
// carry checksums, are retried, and follow temporary redirects.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "actors/cluster/snapshots/aws_credential_cache.hpp"
#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "actors/cluster/snapshots/s3_signature.hpp"
#include "actors/net/http_client/transport.hpp"
#include "actors/system/target_url.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

struct s3_needs {
  std::shared_ptr<const http_client::transport> transport;
  environment_lookup environment;
  std::function<std::int64_t()> unix_now_s;
};

class s3_bucket {
 public:
  // Sends nothing. Fails with errc::bad_request if the endpoint is no URL.
  static messages::result<s3_bucket> make(s3_settings settings, s3_needs needs);

  // Names are relative to the prefix. All fail with errc::io and the store's reason.
  messages::result<void> put(const std::string& name, const std::filesystem::path& file);
  messages::result<std::vector<std::string>> names();
  messages::result<void> remove(const std::string& name);

  // "s3://bucket/prefix/name"
  std::string place_of(const std::string& name) const;

 private:
  struct operation {
    s3_request request;  // without host and path
    std::string key = {};
    std::filesystem::path file = {};  // the body
  };

  s3_bucket(s3_settings settings, target_url endpoint, s3_needs needs);
  // Succeeds only with a status of 2xx.
  messages::result<http_client::response> perform(const operation& what);
  messages::result<http_client::response> follow_redirects(const operation& what,
                                                           const s3_credentials& keys) const;
  http_client::request signed_request(const operation& what, const target_url& to,
                                      const s3_credentials& keys) const;
  std::string refusal(const http_client::response& response, const s3_credentials& keys) const;
  messages::failure failed(const char* verb, const std::string& name, const std::string& why) const;

  s3_settings settings_;
  std::string prefix_;   // empty, or ends with "/"
  target_url endpoint_;  // its target is the bucket's path
  s3_needs needs_;
  credential_cache credentials_;
};

}  // namespace troupe::actors::snapshots
