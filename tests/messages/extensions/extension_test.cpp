#include "messages/extensions/extension.hpp"

#include <map>

#include <gmock/gmock.h>

#include "messages/extensions/lua_syntax.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/hcl.hpp"

namespace troupe::messages::extensions {
namespace {

using testing::HasSubstr;
using cause_by_input = std::map<std::string, std::string>;

extension_list list_with(const std::string& text) {
  extension_list all;
  const auto parsed = hcl::parse_hcl(text);
  EXPECT_TRUE(parsed && hcl::fill(*parsed, *all.Add())) << text;
  return all;
}

std::string authz_error(const std::string& config) {
  return validate_guards(
      list_with(R"(Name = "builtin/ext-authz", Arguments { Config { )" + config + " } }"));
}

TEST(envoy_extensions, an_authorization_target_is_a_service_or_a_loopback_port) {
  const auto error = [](const std::string& target) {
    return authz_error("grpc_service { Target { " + target + " } }");
  };
  for (const char* valid :
       {R"(URI = "::1:80")", R"(Uri = "[::1]:80")", R"(URI = "127.0.0.1:65535")",
        R"(Service { Name = "a", Namespace = "default" })"})
    EXPECT_EQ(error(valid), "");
  for (const auto& [target, cause] :
       cause_by_input{{"", "either Service.Name or URI"},
                      {R"(URI = "::1:80", Service { Name = "a" })", "either"},
                      {R"(URI = "localhost.test:80")", "must be localhost"},
                      {R"(URI = "localhost:65536")", "must be localhost"},
                      {R"(URI = "::1:80", Timeout = 5)", "needs a unit"},
                      {R"(URI = "::1:80", Timeout = "-1s")", "Timeout must be"},
                      {R"(Service { Name = "a", Partition = "b" })", "Enterprise"}})
    EXPECT_THAT(error(target), HasSubstr(cause));
}

TEST(envoy_extensions, authorization_settings_that_envoy_would_reject_are_refused) {
  for (const auto& [rest, cause] : cause_by_input{
           {"} StatusOnError = 499", "StatusOnError must"},
           {"} StatusOnErorr = 500", "did you mean status_on_error"},
           {"} GrpcService {}", "either GrpcService or HttpService"},
           {"} WithRequestBody { PackAsBytes = true }", "needs MaxRequestBytes"},
           {R"(PathPrefix = "a" })", "PathPrefix must"},
           {"AuthorizationRequest { AllowedHeaders { IgnoreCase = true } } }", "needs one of"},
           {R"(AuthorizationRequest { HeadersToAdd { Key = "a b" } } })", "header name"},
           {R"(AuthorizationResponse { AllowedClientHeaders { SafeRegex = "[" } } })",
            "SafeRegex"}})
    EXPECT_THAT(authz_error(R"(HttpService { Target { URI = "::1:80" } )" + rest),
                HasSubstr(cause));
}

TEST(envoy_extensions, what_an_earlier_release_accepted_still_replicates) {
  for (const auto& [rest, cause] : cause_by_input{
           {"}", "Script is required"},
           {R"(Script = "x" })", "defines neither"},
           {R"(Script = "x" } EnvoyVersion = ">1")", "EnvoyVersion are not supported"}}) {
    const auto all =
        list_with(R"(Name = "builtin/lua", Arguments { Listener = "outbound" )" + rest);
    EXPECT_EQ(validate_guards(all), "");
    EXPECT_THAT(mistake_in(read_extension(all[0]), "web"), HasSubstr(cause));
  }
}

TEST(envoy_extensions, an_unclear_scope_counts_as_inbound) {
  for (const std::string scope : {R"(Listener = "outbund")", R"(ProxyType = "sidecar")",
                                  R"(Listener = "outbound", ListenerType = "inbound")"}) {
    const auto one =
        read_extension(list_with(R"(Name = "builtin/lua", Arguments { )" + scope + " }")[0]);
    EXPECT_TRUE(one.is_guard && one.is_for("connect-proxy")) << scope;
    EXPECT_THAT(one.defect, HasSubstr("must be one of"));
  }
}

TEST(lua_syntax, finds_what_is_not_closed_outside_strings_and_comments) {
  for (const auto& [body, cause] : cause_by_input{
           {"if a then elseif b then else end for i = 1, 2 do repeat until t[{}] end", ""},
           {"s = 'end\\'' .. \"(\\z\n é\" .. [==[ ]] end ]==] --[[ if\n do ]] -- it's", ""},
           {"ending, éend = a - -1, '\\\n'", ""},
           {"if a then", "line 1: 'function' has no 'end'"},
           {"f(a", "line 2: '(' has no ')'"},
           {"end", "line 3: unexpected 'end'"},
           {"s = 'a\nb'", "line 2: unfinished string or comment"},
           {"--[=[ ]]", "line 2: unfinished string or comment"}})
    EXPECT_EQ(check_lua_script("function envoy_on_request(r)\n" + body + "\nend"), cause) << body;
}

}  // namespace
}  // namespace troupe::messages::extensions
