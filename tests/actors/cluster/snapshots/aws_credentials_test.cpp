#include <cstdint>
#include <string>
#include <variant>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "actors/cluster/snapshots/aws_credential_cache.hpp"
#include "actors/cluster/snapshots/aws_credential_sources.hpp"
#include "tests/actors/cluster/snapshots/scripted_transport.hpp"

namespace troupe::actors::snapshots::aws_credentials_cases {
namespace {

using ::testing::HasSubstr;

constexpr std::int64_t noon = 1'797'854'400;  // 2026-12-21 12:00:00 UTC
constexpr std::int64_t minute = 60;

auto sources_of(const variables& all, const s3_credentials& configured = {}) {
  return credential_sources({.bucket = "b", .credentials = configured}, environment_of(all));
}

// Of the only source.
template <class Source>
Source only(const variables& all, const s3_credentials& configured = {}) {
  const auto found = sources_of(all, configured);
  EXPECT_EQ(found->size(), 1U);
  return std::get<Source>(found->at(0));
}

TEST(credential_sources, the_first_that_is_named_is_the_only_one) {
  variables all{{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1/"}};
  EXPECT_EQ(only<instance_source>(all).endpoint, "http://127.0.0.1:1");
  all["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:2/c";
  EXPECT_EQ(only<container_source>(all).url, "http://127.0.0.1:2/c");
  all["AWS_PROFILE"] = "backup";
  all["HOME"] = "/home/a";
  EXPECT_EQ(std::get<shared_file_source>(sources_of(all)->at(0)).path, "/home/a/.aws/credentials");
  all["AWS_SHARED_CREDENTIALS_FILE"] = "/keys";
  EXPECT_EQ(only<shared_file_source>(all).path, "/keys");
  all["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/token";
  all["AWS_ROLE_ARN"] = "role";
  all["AWS_ENDPOINT_URL_STS"] = "http://127.0.0.1:3";
  EXPECT_EQ(only<web_identity_source>(all).endpoint, "http://127.0.0.1:3");
  all["AWS_ACCESS_KEY_ID"] = "exported";
  all["AWS_SECRET_ACCESS_KEY"] = "secret";
  all["AWS_SESSION_TOKEN"] = "token";
  EXPECT_EQ(only<s3_credentials>(all).session_token, "token");
  const auto configured = only<s3_credentials>(all, {"configured", "own", ""});
  EXPECT_EQ(configured.key_id + " " + configured.secret + configured.session_token,
            "configured own");
}

TEST(credential_sources, an_incomplete_one_is_an_error) {
  EXPECT_FALSE(sources_of({{"AWS_ACCESS_KEY_ID", "id"}}, {"id", "", ""}));
  EXPECT_FALSE(sources_of({{"AWS_PROFILE", "backup"}}, {"", "secret", ""}));
  EXPECT_FALSE(sources_of({{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_PROFILE", "backup"}}));
  EXPECT_FALSE(sources_of({{"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}}));
}

TEST(credential_sources, instance_metadata_can_be_disabled) {
  EXPECT_TRUE(sources_of({{"AWS_EC2_METADATA_DISABLED", "TRUE"}})->empty());
}

TEST(credential_sources, a_remote_container_endpoint_needs_tls) {
  const auto accepts = [](const char* url) {
    return sources_of({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", url}}).has_value();
  };
  EXPECT_TRUE(accepts("https://credentials.invalid/c"));
  EXPECT_TRUE(accepts("http://[::1]:80/c"));
  EXPECT_FALSE(accepts("http://credentials.invalid/c"));
  EXPECT_FALSE(accepts("http://127.0.0.1.invalid/c"));
  EXPECT_FALSE(accepts("file:///c"));
}

TEST(parse_profile, reads_one_section) {
  const std::string text =
      "# keys\r\n[default]\r\naws_access_key_id=a\r\naws_secret_access_key = s/+=#x ; old\r\n"
      "[ backup ]\nAWS_ACCESS_KEY_ID = b\n;aws_secret_access_key = no\naws_session_token = t==";
  const auto shown = [&text](const char* profile) {
    auto keys = parse_profile(text, profile);
    return keys ? (*keys)["aws_access_key_id"] + "|" + (*keys)["aws_secret_access_key"] + "|" +
                      (*keys)["aws_session_token"]
                : "none";
  };
  EXPECT_EQ(shown("default"), "a|s/+=#x|");
  EXPECT_EQ(shown("backup"), "b||t==");
  EXPECT_EQ(shown("other"), "none");
}

std::string issued(const std::string& key_id, const std::string& time) {
  return R"({"AccessKeyId": ")" + key_id + R"(", "SecretAccessKey": "hush", "Token": "t", )" +
         R"("Expiration": "2026-12-21T)" + time + R"(:00Z"})";
}

credential_cache container_cache() {
  return credential_cache(
      sources_of({{"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:2/c"}}));
}

TEST(credential_cache, renews_early_and_bears_a_failed_renewal_until_expiry) {
  scripted_transport http;
  auto cache = container_cache();
  http.reply(200, issued("first", "13:00"));
  EXPECT_EQ(cache.get(http, noon)->key_id, "first");
  EXPECT_EQ(cache.get(http, noon + 54 * minute)->key_id, "first");
  EXPECT_EQ(http.sent.size(), 1U);
  EXPECT_FALSE(http.sent.at(0).may_use_proxy);
  http.reply(403);
  EXPECT_EQ(cache.get(http, noon + 56 * minute)->key_id, "first");
  http.reply(403);
  EXPECT_EQ(cache.get(http, noon + 60 * minute).error().detail,
            "credentials from the container endpoint: status 403");
  http.reply(200, issued("second", "14:00"));
  EXPECT_EQ(cache.get(http, noon + 61 * minute)->key_id, "second");
}

TEST(credential_cache, rejects_a_malformed_response_without_quoting_it) {
  for (const auto& body : {std::string("hush"), std::string("[]"), issued("", "13:00"),
                           issued("id", "hush"), std::string(R"({"AccessKeyId": 1})")}) {
    scripted_transport http;
    http.reply(200, body);
    const auto keys = container_cache().get(http, noon);
    ASSERT_FALSE(keys) << body;
    EXPECT_THAT(keys.error().detail, ::testing::Not(HasSubstr("hush")));
  }
}

TEST(credential_cache, looks_for_a_missing_instance_role_again_and_then_insists_on_it) {
  scripted_transport http;
  credential_cache cache(sources_of({{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1"}}));
  http.reply(403);
  EXPECT_EQ(cache.get(http, noon)->key_id, "");
  EXPECT_EQ(cache.get(http, noon + 1)->key_id, "");
  EXPECT_EQ(http.sent.size(), 1U);  // no IMDSv1, and no search for each request
  for (const auto& body : {std::string("session"), std::string("role\n"), issued("id", "13:00")})
    http.reply(200, body);
  EXPECT_EQ(cache.get(http, noon + 2 * minute)->key_id, "id");
  http.reply(403);
  EXPECT_THAT(cache.get(http, noon + 61 * minute).error().detail, HasSubstr("instance metadata"));
}

}  // namespace
}  // namespace troupe::actors::snapshots::aws_credentials_cases
