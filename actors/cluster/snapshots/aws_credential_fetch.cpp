#include "actors/cluster/snapshots/aws_credential_fetch.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <variant>

#include <fmt/core.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include "actors/cluster/snapshots/aws_xml.hpp"
#include "actors/cluster/snapshots/s3_signature.hpp"
#include "actors/net/http_client/retries.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/text_file.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

using fetch_outcome = result<fetched_credentials>;

constexpr std::size_t credential_bytes_max = std::size_t{1} << 20;
constexpr int credentials_status_ok = 200;

result<std::string> read_token_file(const std::string& path) {
  const auto text = read_file(path, {.bytes_max = credential_bytes_max});
  if (!text)
    return text.error();
  return std::string(trimmed(*text));
}

fetch_outcome temporary_credentials(s3_credentials keys, const std::string& expiration) {
  if (keys.key_id.empty() || keys.secret.empty())
    return failure{errc::io, "the response holds no credentials"};
  if (expiration.empty())
    return fetched_credentials{std::move(keys)};
  const auto unix_ns = messages::parse_go_time(expiration);
  if (!unix_ns)
    return failure{errc::io, "the response's Expiration is not an RFC 3339 time"};
  return fetched_credentials{std::move(keys), *unix_ns / 1'000'000'000};
}

// The container endpoint and IMDS share this format.
fetch_outcome json_credentials(const std::string& body) {
  google::protobuf::Struct object;
  if (!google::protobuf::util::JsonStringToMessage(body, &object).ok())
    return failure{errc::io, "the response is not a JSON object"};
  auto& fields = *object.mutable_fields();
  const auto text = [&fields](const std::string& name) { return fields[name].string_value(); };
  return temporary_credentials({text("AccessKeyId"), text("SecretAccessKey"), text("Token")},
                               text("Expiration"));
}

// For a service on this host or link.
http_client::request metadata_request(std::string url, http_client::header_map headers) {
  return {.url = std::move(url),
          .headers = std::move(headers),
          .timeout = std::chrono::seconds{5},
          .connect_timeout = std::chrono::seconds{1},
          .response_bytes_max = credential_bytes_max,
          .may_use_proxy = false};
}

// Unset: the file or the section does not exist.
result<std::optional<profile_settings>> read_profile(const std::string& path,
                                                     const std::string& section, bool needs_file) {
  const auto text = read_text_file(path, {.bytes_max = credential_bytes_max});
  if (text)
    return parse_profile(*text, section);
  if (std::error_code unreachable; needs_file || std::filesystem::exists(path, unreachable))
    return text.error();
  return std::optional<profile_settings>();
}

bool selects_identity(const std::optional<profile_settings>& profile) {
  static constexpr std::array prefixes{"aws_access",  "aws_secret", "aws_session",
                                       "credential_", "login_",     "role_",
                                       "source_",     "sso_",       "web_identity"};
  return profile && std::ranges::any_of(*profile, [](const auto& setting) {
           return std::ranges::any_of(
               prefixes, [&](const char* each) { return setting.first.starts_with(each); });
         });
}

// A profile that only sets a region or the like leaves the identity to the next source. That must
// not stand in for a misspelled profile, or for one with an identity of its own.
fetch_outcome without_keys(const shared_file_source& source, bool is_defined) {
  if (source.config_path.empty())
    return fetched_credentials{};
  for (const auto& section : {"profile " + source.profile, source.profile}) {
    const auto profile = read_profile(source.config_path, section, false);
    if (!profile)
      return profile.error();
    if (selects_identity(*profile))
      return failure{errc::io,
                     fmt::format("[{}] in {} sets credentials, but only keys in {} are supported",
                                 section, source.config_path, source.path)};
    is_defined = is_defined || profile->has_value();
  }
  if (is_defined || source.profile == "default")
    return fetched_credentials{};
  return failure{errc::io, fmt::format("{} has no profile [{}], nor has {}", source.path,
                                       source.profile, source.config_path)};
}

class credential_fetcher {
 public:
  credential_fetcher(const http_client::transport& over, bool must_exist)
      : over_(over), must_exist_(must_exist) {}

  fetch_outcome operator()(const s3_credentials& fixed) const { return fetched_credentials{fixed}; }
  fetch_outcome operator()(const shared_file_source& source) const {
    return named("the shared credentials file", from_file(source));
  }
  fetch_outcome operator()(const web_identity_source& source) const {
    return named("STS (web identity)", from_sts(source));
  }
  fetch_outcome operator()(const container_source& source) const {
    return named("the container endpoint", from_container(source));
  }
  fetch_outcome operator()(const instance_source& source) const {
    return named("instance metadata", from_instance(source));
  }

 private:
  static fetch_outcome named(std::string_view source, fetch_outcome outcome) {
    if (outcome)
      return outcome;
    return failure{errc::io,
                   fmt::format("credentials from {}: {}", source, outcome.error().detail)};
  }

  fetch_outcome no_role(const std::string& why) const {
    if (must_exist_)
      return failure{errc::io, why};
    return fetched_credentials{.keys = {}, .why_absent = "instance metadata: " + why};
  }

  result<std::string> body_of(const http_client::request& request,
                              const http_client::retry_policy& policy = {}) const {
    auto response = http_client::send_with_retries(
        over_, [&request] { return request; }, policy);
    if (!response)
      return response.error();
    if (response->status != credentials_status_ok)
      return failure{errc::io, aws_error_text(*response)};
    return std::move(response->body);
  }

  fetch_outcome from_file(const shared_file_source& source) const {
    const bool is_needed = must_exist_ || source.is_required;
    auto read = read_profile(source.path, source.profile, is_needed);
    if (!read)
      return read.error();
    auto& profile = *read;
    if (!is_needed && !selects_identity(profile))
      return without_keys(source, profile.has_value());
    if (!profile)
      return failure{errc::io, fmt::format("{} has no profile [{}]", source.path, source.profile)};
    s3_credentials keys{(*profile)["aws_access_key_id"], (*profile)["aws_secret_access_key"],
                        (*profile)["aws_session_token"]};
    if (keys.key_id.empty() || keys.secret.empty())
      return failure{errc::io,
                     fmt::format("[{}] in {} needs aws_access_key_id and aws_secret_access_key",
                                 source.profile, source.path)};
    return fetched_credentials{std::move(keys)};
  }

  fetch_outcome from_sts(const web_identity_source& source) const {
    const auto token = read_token_file(source.token_file);  // rotated by the platform
    if (!token)
      return token.error();
    const auto body = body_of({.method = "POST",
                               .url = source.endpoint,
                               .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                               .body = s3_query({{"Action", "AssumeRoleWithWebIdentity"},
                                                 {"Version", "2011-06-15"},
                                                 {"RoleArn", source.role_arn},
                                                 {"RoleSessionName", source.session_name},
                                                 {"WebIdentityToken", *token}}),
                               .response_bytes_max = credential_bytes_max},
                              {.is_also_transient = [](const http_client::response& response) {
                                const auto code = aws_error_code(response);
                                return code == "IDPCommunicationError" || code == "Throttling";
                              }});
    if (!body)
      return body.error();
    auto parsed = parse_sts_credentials(*body);
    return temporary_credentials(std::move(parsed.keys), parsed.expiration);
  }

  fetch_outcome from_container(const container_source& source) const {
    const auto token = source.token_file.empty() ? result<std::string>(source.token)
                                                 : read_token_file(source.token_file);
    if (!token)
      return token.error();
    auto request = metadata_request(source.url, {});
    if (!token->empty())
      request.headers["authorization"] = *token;
    const auto body = body_of(request);
    return body ? json_credentials(*body) : body.error();
  }

  // IMDSv2 only: without a session token nothing is read.
  fetch_outcome from_instance(const instance_source& source) const {
    const auto token = fetch_instance_token(source.endpoint, over_);
    if (!token)
      return no_role(token.error().detail);
    auto request = metadata_request(source.endpoint + "/latest/meta-data/iam/security-credentials/",
                                    {{"x-aws-ec2-metadata-token", *token}});
    const auto roles = body_of(request);
    if (!roles)
      return no_role("looking up the role: " + roles.error().detail);
    request.url += percent_encoded(trimmed(roles->substr(0, roles->find('\n'))), "+=,@");
    const auto body = body_of(request);
    return body ? json_credentials(*body) : body.error();
  }

  const http_client::transport& over_;
  bool must_exist_;
};

}  // namespace

result<fetched_credentials> fetch_credentials(const credential_source& source,
                                              const http_client::transport& over, bool must_exist) {
  return std::visit(credential_fetcher(over, must_exist), source);
}

result<std::string> fetch_instance_token(const std::string& endpoint,
                                         const http_client::transport& over) {
  auto request = metadata_request(endpoint + "/latest/api/token",
                                  {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}});
  request.method = "PUT";
  const auto response =
      http_client::send_with_retries(over, [&request] { return request; }, {.attempts = 2});
  if (!response)
    return failure{errc::io, fmt::format("no response to the IMDSv2 token request: {}; a container "
                                         "on EC2 needs a metadata hop limit of 2",
                                         response.error().detail)};
  if (response->status != credentials_status_ok)
    return failure{errc::io, "the IMDSv2 token request: " + aws_error_text(*response)};
  return std::string(trimmed(response->body));
}

}  // namespace troupe::actors::snapshots
