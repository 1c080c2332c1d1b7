// Where S3 credentials come from, decided as the AWS SDKs do. Pure: nothing is read or fetched.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "actors/cluster/snapshots/s3_settings.hpp"
#include "messages/result.hpp"

namespace troupe::actors::snapshots {

// Returns "" for a variable that is not set.
using environment_lookup = std::function<std::string(const char* name)>;
std::string process_environment(const char* name);

struct web_identity_source {
  std::string endpoint;  // of STS
  std::string role_arn;
  std::string session_name;
  std::string token_file;
};

struct shared_file_source {
  std::string path;
  std::string profile;
  bool is_required = false;      // no other source may follow
  std::string config_path = {};  // set if the environment names the profile
};

struct container_source {
  std::string url;
  std::string token;
  std::string token_file;  // wins over `token`
};

struct instance_source {
  std::string endpoint;  // of IMDSv2
};

using credential_source = std::variant<s3_credentials, web_identity_source, shared_file_source,
                                       container_source, instance_source>;

// The sources to try, in order. One that the operator has asked for ends the list, so that its
// failure is never covered by another identity. Fails with errc::bad_request if one is incomplete.
messages::result<std::vector<credential_source>> credential_sources(
    const s3_settings& settings, const environment_lookup& variable);

using profile_settings = std::map<std::string, std::string>;  // names in lower case

// Of a shared credentials or config file. Unset: it has no such section.
std::optional<profile_settings> parse_profile(std::string_view text, std::string_view section);

// Of the instance metadata service.
std::string instance_endpoint(const environment_lookup& variable);

// Amazon's regional endpoint of a service such as "s3" or "sts".
std::string aws_endpoint(std::string_view service, std::string_view region);

}  // namespace troupe::actors::snapshots
