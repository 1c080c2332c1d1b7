// Evaluates RBAC rules as Envoy documents it.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include <gtest/gtest.h>
#include <re2/re2.h>

#include "messages/envoy/rbac.pb.h"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::xds::rbac_model {

namespace v3 = envoy::config::rbac::v3;
using string_matcher = envoy::type::matcher::v3::StringMatcher;

// Any certificate that can be read.
inline const std::string some_root = R"(-----BEGIN CERTIFICATE-----
MIIBdTCCARugAwIBAgIUe8E4e21JLFxPH06xC2hXn3LEjQIwCgYIKoZIzj0EAwIw
DzENMAsGA1UEAwwEcGVlcjAgFw0yNjEyMjYxMzM5MTJaGA8yMTI2MTIwMjEzMzkx
MlowDzENMAsGA1UEAwwEcGVlcjBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABI4o
JSdvLP3Vq0/StILdMtwbf9Gw3t0dZiFVY0kQdQurQKFzvmgDF6w+3FoyD9dVSUz8
rEZ/sNYmIIAivlJPQEijUzBRMB0GA1UdDgQWBBSIFJroZg/QJK1s6DpWJUlY1JdX
mDAfBgNVHSMEGDAWgBSIFJroZg/QJK1s6DpWJUlY1JdXmDAPBgNVHRMBAf8EBTAD
AQH/MAoGCCqGSM49BAMCA0gAMEUCIGH/vRg/8SK0qpg1n7SGZ8KVR+fAZRCTHK83
OretnxRZAiEA2Phb99UJWV+MaRB6UK3kGH6noOolvTUjY7bQoJW0sXY=
-----END CERTIFICATE-----
)";

struct request {
  std::string identity;
  std::string path = "/";
  std::map<std::string, std::string> headers = {{":method", "GET"}};
  std::map<std::string, std::string> metadata = {};  // by path, each key followed by '/'
};

inline const RE2& compiled(const std::string& pattern) {
  static std::map<std::string, RE2> cache;
  // Envoy 1.40 compiles patterns as Latin-1, older versions as UTF-8.
  return cache.try_emplace(pattern, pattern, RE2::Latin1).first->second;
}

inline bool matches(const string_matcher& matcher, const std::string& given) {
  const auto in_case = [&](const std::string& text) {
    return matcher.ignore_case() ? messages::folded(text) : text;
  };
  const auto text = in_case(given);
  if (matcher.has_safe_regex())
    return RE2::FullMatch(given, compiled(matcher.safe_regex().regex()));
  if (matcher.has_prefix())
    return text.starts_with(in_case(matcher.prefix()));
  if (matcher.has_suffix())
    return text.ends_with(in_case(matcher.suffix()));
  if (matcher.has_contains())
    return text.find(in_case(matcher.contains())) != std::string::npos;
  EXPECT_TRUE(matcher.has_exact());
  return text == in_case(matcher.exact());
}

inline bool matches(const envoy::config::route::v3::HeaderMatcher& matcher, const request& given) {
  const auto found = given.headers.find(matcher.name());
  if (matcher.has_present_match())
    return (found != given.headers.end()) != matcher.invert_match();
  return found != given.headers.end() &&
         matches(matcher.string_match(), found->second) != matcher.invert_match();
}

inline bool matches(const envoy::type::matcher::v3::MetadataMatcher& matcher,
                    const request& given) {
  std::string path;
  for (const auto& segment : matcher.path())
    path += segment.key() + "/";
  const auto found = given.metadata.find(path);
  return found != given.metadata.end() &&
         (matcher.value().present_match() ||
          matches(matcher.value().or_match().value_matchers(0).string_match(), found->second));
}

template <class Members>
bool matches_set(bool is_and, const Members& members, const request& given);

inline bool matches(const v3::Permission& rule, const request& given) {
  if (rule.has_and_rules() || rule.has_or_rules())
    return matches_set(rule.has_and_rules(),
                       (rule.has_and_rules() ? rule.and_rules() : rule.or_rules()).rules(), given);
  if (rule.has_not_rule())
    return !matches(rule.not_rule(), given);
  if (rule.has_header())
    return matches(rule.header(), given);
  if (rule.has_url_path())
    return matches(rule.url_path().path(), given.path);
  if (rule.has_sourced_metadata())
    return matches(rule.sourced_metadata().metadata_matcher(), given);
  EXPECT_TRUE(rule.any());
  return true;
}

inline bool matches(const v3::Principal& id, const request& given) {
  if (id.has_and_ids() || id.has_or_ids())
    return matches_set(id.has_and_ids(), (id.has_and_ids() ? id.and_ids() : id.or_ids()).ids(),
                       given);
  if (id.has_not_id())
    return !matches(id.not_id(), given);
  if (id.has_authenticated())
    return matches(id.authenticated().principal_name(), given.identity);
  EXPECT_TRUE(id.any());
  return true;
}

template <class Members>
bool matches_set(bool is_and, const Members& members, const request& given) {
  EXPECT_FALSE(members.empty()) << "Envoy rejects an empty set";
  const auto holds = [&](const auto& member) { return matches(member, given); };
  return is_and ? std::ranges::all_of(members, holds) : std::ranges::any_of(members, holds);
}

// The only condition in use is a prefix of the certificate's URI.
inline bool meets_condition(const v3::Policy& policy, const request& given) {
  return !policy.has_condition() ||
         given.identity.starts_with(
             policy.condition().call_expr().args(0).const_expr().string_value());
}

inline bool allows(const v3::RBAC& rules, const request& given) {
  const bool has_match = std::ranges::any_of(rules.policies(), [&](const auto& named) {
    return meets_condition(named.second, given) &&
           matches_set(false, named.second.principals(), given) &&
           matches_set(false, named.second.permissions(), given);
  });
  return has_match == (rules.action() == v3::RBAC::ALLOW);
}

}  // namespace troupe::gateway::xds::rbac_model
