// The XML responses of S3 and STS. Pure. No entity is expanded but XML's own.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/cluster/snapshots/s3_settings.hpp"
#include "actors/net/http_client/transport.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

struct s3_list_page {
  std::vector<std::string> keys;
  std::string next_token;  // empty on the last page
};
// Of ListObjectsV2. Anything else fails: it must not pass for an empty bucket.
messages::result<s3_list_page> parse_list_page(std::string_view xml);

struct sts_credentials {
  s3_credentials keys;
  std::string expiration;
};
// Of AssumeRoleWithWebIdentity. What is missing is empty.
sts_credentials parse_sts_credentials(std::string_view xml);

// "AccessDenied"; empty if the body is no error document.
std::string aws_error_code(const http_client::response& response);
// "AccessDenied: Access Denied.", or "status 502". One short line, and none of the other elements,
// in which S3 echoes the session token.
std::string aws_error_text(const http_client::response& response);

}  // namespace troupe::actors::snapshots
