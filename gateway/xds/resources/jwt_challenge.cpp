#include "gateway/xds/resources/jwt_challenge.hpp"

#include "actors/system/http_text.hpp"
#include "gateway/xds/resources/filter_list.hpp"
#include "gateway/xds/resources/intention_rbac.hpp"
#include "messages/envoy/http_rbac.pb.h"

namespace troupe::gateway::xds {

namespace {

namespace http_rbac_v3 = envoy::extensions::filters::http::rbac::v3;

constexpr const char* challenge_filter = "jwt.challenge";

http_rbac_v3::RBAC marking_filter() {
  http_rbac_v3::RBAC filter;
  filter.set_shadow_rules_stat_prefix("jwt_");
  return filter;
}

// The first mapper that matches applies.
void rewrite_marked_denials(http_manager& manager) {
  for (const bool has_token : {true, false}) {
    auto& mapper = *manager.mutable_local_reply_config()->add_mappers();
    auto& all = *mapper.mutable_filter()->mutable_and_filter();
    auto& status =
        *all.add_filters()->mutable_status_code_filter()->mutable_comparison()->mutable_value();
    status.set_default_value(403);
    status.set_runtime_key(challenge_filter);
    auto& marked = *all.add_filters()->mutable_metadata_filter();
    marked.mutable_match_if_key_not_found()->set_value(false);
    marked.mutable_matcher()->set_filter("envoy.filters.http.rbac");
    marked.mutable_matcher()->add_path()->set_key("jwt_shadow_engine_result");
    marked.mutable_matcher()->mutable_value()->mutable_string_match()->set_exact("allowed");
    if (has_token) {
      auto& bearer = *all.add_filters()->mutable_header_filter()->mutable_header();
      bearer.set_name("authorization");
      bearer.mutable_string_match()->set_prefix("Bearer ");
    }
    mapper.mutable_status_code()->set_value(401);
    mapper.mutable_body()->set_inline_string("a valid JWT is required");
    auto& challenge = *mapper.add_headers_to_add()->mutable_header();
    challenge.set_key("www-authenticate");
    challenge.set_value(has_token ? R"(Bearer realm="mesh", error="invalid_token")"
                                  : R"(Bearer realm="mesh")");
  }
}

}  // namespace

void add_jwt_challenge(const m::ProxyConfig& config, protected_service service,
                       http_manager& manager, resource_set& out) {
  auto settings = marking_filter();
  *settings.mutable_shadow_rules() = intention_rbac(config, service, rbac_scope::challenges);
  const auto name = challenge_filter + ("." + actors::percent_encoded(service.name));
  auto& source =
      *insert_filter(name, 0, *manager.mutable_http_filters()).mutable_config_discovery();
  source = discover_filter(name, settings, out);
  // The resource goes with the last JWT requirement, while connections still use it.
  pack(marking_filter(), *source.mutable_default_config());
  rewrite_marked_denials(manager);
}

void add_route_challenge(http_manager& manager) {
  pack(marking_filter(),
       *insert_filter(challenge_filter, 0, *manager.mutable_http_filters()).mutable_typed_config());
  rewrite_marked_denials(manager);
}

void challenge_without_jwt(const m::JwtRequirement& wanted,
                           envoy::config::route::v3::Route& route) {
  auto& packed = (*route.mutable_typed_per_filter_config())[challenge_filter];
  http_rbac_v3::RBACPerRoute settings;
  if (!packed.UnpackTo(&settings))
    *settings.mutable_rbac() = marking_filter();
  auto& policy = (*settings.mutable_rbac()->mutable_shadow_rules()->mutable_policies())["jwt"];
  if (policy.principals().empty())
    policy.add_principals()->set_any(true);
  *policy.add_permissions() = no_token_rule(wanted);
  pack(settings, packed);
}

}  // namespace troupe::gateway::xds
