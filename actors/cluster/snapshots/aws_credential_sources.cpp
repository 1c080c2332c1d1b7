#include "actors/cluster/snapshots/aws_credential_sources.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <fmt/core.h>

#include "actors/net/http_client/curl_transport.hpp"
#include "actors/system/http_text.hpp"
#include "actors/system/target_url.hpp"

namespace troupe::actors::snapshots {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

using source_list = std::vector<credential_source>;

std::string value_or(std::string value, std::string fallback) {
  return value.empty() ? std::move(fallback) : std::move(value);
}

result<source_list> complete_pair(s3_credentials keys, std::string_view names) {
  if (keys.key_id.empty() || keys.secret.empty())
    return failure{errc::bad_request, fmt::format("{} must be given together", names)};
  return source_list{std::move(keys)};
}

result<source_list> web_identity_sources(const std::string& region,
                                         const environment_lookup& variable) {
  web_identity_source source{
      value_or(variable("AWS_ENDPOINT_URL_STS"), aws_endpoint("sts", region)),
      variable("AWS_ROLE_ARN"), value_or(variable("AWS_ROLE_SESSION_NAME"), "troupe"),
      variable("AWS_WEB_IDENTITY_TOKEN_FILE")};
  if (source.role_arn.empty())
    return failure{errc::bad_request, "AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN"};
  return source_list{std::move(source)};
}

// Empty: there is none. The authorization token must not cross a network in clear text.
result<std::string> container_url(const environment_lookup& variable) {
  constexpr std::string_view ecs_host = "169.254.170.2";
  if (const auto path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty())
    return fmt::format("http://{}{}{}", ecs_host, path.starts_with('/') ? "" : "/", path);
  auto text = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (text.empty())
    return text;
  const auto url = parse_target_url(text);
  if (!url)
    return failure{errc::bad_request, "AWS_CONTAINER_CREDENTIALS_FULL_URI: " + url.error().detail};
  const bool is_eks_host = url->host == "169.254.170.23" || url->host == "fd00:ec2::23";
  if (url->uses_tls() || http_client::is_loopback_host(url->host) || url->host == ecs_host ||
      is_eks_host)
    return text;
  return failure{errc::bad_request,
                 "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, or name a loopback address or "
                 "the ECS or EKS agent"};
}

// The shared file, then the container or the instance.
result<source_list> ambient_sources(const environment_lookup& variable) {
  const auto path = variable("AWS_SHARED_CREDENTIALS_FILE");
  const auto profile = variable("AWS_PROFILE");
  const auto home = variable("HOME");
  const auto url = container_url(variable);
  shared_file_source file{value_or(path, home + "/.aws/credentials"), value_or(profile, "default"),
                          !path.empty() || (!profile.empty() && !url)};
  if (file.is_required)
    return source_list{file};
  if (!profile.empty())
    file.config_path = value_or(variable("AWS_CONFIG_FILE"), home + "/.aws/config");
  source_list all;
  if (!profile.empty() || !home.empty())
    all.emplace_back(file);
  if (!url)
    return url.error();
  if (!url->empty())
    all.emplace_back(container_source{*url, variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"),
                                      variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")});
  else if (folded(variable("AWS_EC2_METADATA_DISABLED")) != "true")
    all.emplace_back(instance_source{instance_endpoint(variable)});
  return all;
}

// A comment after a value begins with white space.
std::string_view without_ini_comment(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if ((line[i] == '#' || line[i] == ';') && (i == 0 || line[i - 1] == ' ' || line[i - 1] == '\t'))
      return trimmed(line.substr(0, i));
  }
  return trimmed(line);
}

}  // namespace

std::string process_environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

result<std::vector<credential_source>> credential_sources(const s3_settings& settings,
                                                          const environment_lookup& variable) {
  const auto& configured = settings.credentials;
  if (!configured.key_id.empty() && !configured.secret.empty())
    return source_list{configured};
  // Operators configure the key ID, and keep the secret out of the file.
  const s3_credentials exported{value_or(configured.key_id, variable("AWS_ACCESS_KEY_ID")),
                                value_or(configured.secret, variable("AWS_SECRET_ACCESS_KEY")),
                                variable("AWS_SESSION_TOKEN")};
  if (!exported.key_id.empty() || !exported.secret.empty())
    return complete_pair(exported,
                         "access_key_id (or AWS_ACCESS_KEY_ID) and secret_access_key (or "
                         "AWS_SECRET_ACCESS_KEY)");
  if (!variable("AWS_WEB_IDENTITY_TOKEN_FILE").empty())
    return web_identity_sources(settings.region, variable);
  return ambient_sources(variable);
}

std::optional<profile_settings> parse_profile(std::string_view text, std::string_view section) {
  std::optional<profile_settings> found;
  bool is_inside = false;
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    const auto line = without_ini_comment(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.starts_with('[')) {
      is_inside = trimmed(line.substr(1, line.find(']') - 1)) == section;
      if (is_inside)
        found.emplace();  // a repeated section replaces the earlier one whole
    }
    const auto equals = line.find('=');
    if (is_inside && found && equals != std::string_view::npos)
      (*found)[folded(trimmed(line.substr(0, equals)))] = trimmed(line.substr(equals + 1));
  }
  return found;
}

std::string instance_endpoint(const environment_lookup& variable) {
  const bool is_ipv6 = folded(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE")) == "ipv6";
  auto endpoint = value_or(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
                           is_ipv6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254");
  if (endpoint.ends_with('/'))
    endpoint.pop_back();
  return endpoint;
}

std::string aws_endpoint(std::string_view service, std::string_view region) {
  return fmt::format("https://{}.{}.amazonaws.com{}", service, region,
                     region.starts_with("cn-") ? ".cn" : "");
}

}  // namespace troupe::actors::snapshots
