// Which bucket of which store, and who asks.
#pragma once

#include <string>

namespace troupe::actors::snapshots {

struct s3_credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;  // of those that end; empty: none
};

struct s3_settings {
  std::string bucket;                // empty: there is none
  std::string region = "us-east-1";  // also for stores without any
  std::string endpoint = {};         // "http://127.0.0.1:9000"; empty: Amazon's of the region
  std::string key_prefix = "troupe-snapshot";
  s3_credentials credentials = {};
  bool server_side_encryption = false;  // with keys that S3 manages
  bool enable_kms = false;              // takes precedence
  std::string kms_key = {};             // empty: the account's default key for S3
};

}  // namespace troupe::actors::snapshots
