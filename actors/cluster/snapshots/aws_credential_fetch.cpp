#include "actors/cluster/snapshots/aws_credential_fetch.hpp"

#include <chrono>
#include <filesystem>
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
#include "actors/runtime/http_text.hpp"
#include "actors/runtime/text_file.hpp"
#include "messages/go_compat/go_time.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

using fetch_outcome = result<std::optional<fetched_credentials>>;

constexpr std::size_t credential_bytes_max = std::size_t{1} << 20;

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
    return std::optional(fetched_credentials{std::move(keys)});
  const auto unix_ns = messages::parse_go_time(expiration);
  if (!unix_ns)
    return failure{errc::io, "the response's Expiration is not an RFC 3339 time"};
  return std::optional(fetched_credentials{std::move(keys), *unix_ns / 1'000'000'000});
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

class credential_fetcher {
 public:
  credential_fetcher(const http_client::transport& over, bool must_exist)
      : over_(over), must_exist_(must_exist) {}

  fetch_outcome operator()(const s3_credentials& fixed) const {
    return std::optional(fetched_credentials{fixed});
  }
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

  static fetch_outcome absent(failure why, bool is_needed) {
    if (is_needed)
      return why;
    return std::optional<fetched_credentials>();
  }

  result<std::string> body_of(const http_client::request& request,
                              const http_client::retry_policy& policy = {}) const {
    constexpr int ok = 200;
    auto response = http_client::send_with_retries(
        over_, [&request] { return request; }, policy);
    if (!response)
      return response.error();
    if (response->status != ok)
      return failure{errc::io, aws_error_text(*response)};
    return std::move(response->body);
  }

  fetch_outcome from_file(const shared_file_source& source) const {
    const bool is_needed = must_exist_ || source.is_required;
    std::error_code unreachable;
    const auto text = read_text_file(source.path, {.bytes_max = credential_bytes_max});
    if (!text)
      return absent(text.error(), is_needed || std::filesystem::exists(source.path, unreachable));
    auto keys = profile_credentials(*text, source.profile);
    if (!keys)
      return absent({errc::io, fmt::format("{} has no profile [{}]", source.path, source.profile)},
                    is_needed);
    if (keys->key_id.empty() || keys->secret.empty())
      return failure{errc::io,
                     fmt::format("[{}] in {} needs aws_access_key_id and aws_secret_access_key",
                                 source.profile, source.path)};
    return std::optional(fetched_credentials{std::move(*keys)});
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
    auto session = metadata_request(source.endpoint + "/latest/api/token",
                                    {{"x-aws-ec2-metadata-token-ttl-seconds", "300"}});
    session.method = "PUT";
    const auto token = body_of(session, {.attempts = 2});
    if (!token)
      return absent(token.error(), must_exist_);
    auto request = metadata_request(source.endpoint + "/latest/meta-data/iam/security-credentials/",
                                    {{"x-aws-ec2-metadata-token", std::string(trimmed(*token))}});
    const auto roles = body_of(request);
    if (!roles)
      return absent(roles.error(), must_exist_);  // an instance without a role
    request.url += percent_encoded(trimmed(roles->substr(0, roles->find('\n'))), "+=,@");
    const auto body = body_of(request);
    return body ? json_credentials(*body) : body.error();
  }

  const http_client::transport& over_;
  bool must_exist_;
};

}  // namespace

result<std::optional<fetched_credentials>> fetch_credentials(const credential_source& source,
                                                             const http_client::transport& over,
                                                             bool must_exist) {
  return std::visit(credential_fetcher(over, must_exist), source);
}

}  // namespace troupe::actors::snapshots
