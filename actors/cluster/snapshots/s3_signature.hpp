// What a request to an S3 store is signed with: version 4 of Amazon's signatures. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "actors/cluster/snapshots/s3_settings.hpp"

namespace troupe::actors::snapshots {

struct s3_request {
  std::string method;
  std::string host;
  std::string path;                            // as it is sent: percent-encoded but for "/"
  std::map<std::string, std::string> query;    // as it is meant
  std::map<std::string, std::string> headers;  // by their names in small letters
  std::string body_sha256;                     // in hex digits
};

// "a=1&b=2", as it is sent.
std::string s3_query(const std::map<std::string, std::string>& query);

// Adds what belongs to the signature, and the signature itself, to the request's headers.
void sign(s3_request& request, const s3_credentials& by, std::string_view region,
          std::int64_t unix_now_s, std::string_view service = "s3");

}  // namespace troupe::actors::snapshots
