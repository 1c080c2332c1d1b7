#include "gateway/xds/ads/rejected_resources.hpp"

#include <memory>

#include "gateway/xds/resources/format_fallback.hpp"
#include "gateway/xds/resources/key_set_fallback.hpp"
#include "gateway/xds/resources/lua_filter.hpp"
#include "gateway/xds/resources/tls.hpp"
#include "messages/envoy/http_rbac.pb.h"
#include "messages/envoy/network_rbac.pb.h"

namespace troupe::gateway::xds {

namespace {

std::optional<tls_v3::Secret> file_certificate_in(const stored_resource& stored) {
  tls_v3::Secret secret;
  if (!secret.ParseFromString(stored.bytes) ||
      !secret.tls_certificate().certificate_chain().has_filename())
    return std::nullopt;
  return secret;
}

std::optional<std::string> fallback_bytes(resource_type type, const std::string& rejected,
                                          std::size_t attempt) {
  if (type == resource_type::route)
    return header_fallback(rejected, attempt);
  if (type == resource_type::listener && attempt == 1)
    return access_log_fallback(rejected);
  if (type != resource_type::extension)
    return std::nullopt;
  auto bytes = key_set_fallback(rejected, attempt);
  return !bytes && attempt == 1 ? script_fallback(rejected) : bytes;
}

void respell_secret(bool is_odd, tls_v3::Secret& secret) {
  if (secret.has_validation_context()) {
    // The default is 100.
    secret.mutable_validation_context()->mutable_max_verify_depth()->set_value(is_odd ? 100 : 99);
    return;
  }
  auto& chain = *secret.mutable_tls_certificate()->mutable_certificate_chain();
  if (chain.has_filename())
    chain.mutable_filename()->insert(chain.filename().starts_with('/') ? 1 : 0,
                                     is_odd ? "./" : "././");
  else if (chain.has_inline_string())
    chain.mutable_inline_string()->append(is_odd ? "\n" : "\n\n");
}

// Adds a policy that matches nothing.
template <class Filter>
void respell_rbac(bool is_odd, google::protobuf::Any& packed) {
  Filter filter;
  if (!packed.UnpackTo(&filter))
    return;
  auto& rules = filter.has_rules() ? *filter.mutable_rules() : *filter.mutable_shadow_rules();
  auto& policy = (*rules.mutable_policies())[is_odd ? "~resent" : "~resent again"];
  policy.add_permissions()->set_any(true);
  policy.add_principals()->mutable_not_id()->set_any(true);
  pack(filter, packed);
}

}  // namespace

bool needs_own_response(resource_type type, const stored_resource& wanted) {
  if (type == resource_type::secret)
    return file_certificate_in(wanted).has_value();
  envoy::config::core::v3::TypedExtensionConfig filter;
  return type == resource_type::extension && filter.ParseFromString(wanted.bytes) &&
         !filter.typed_config().value().empty() &&
         !filter.typed_config().type_url().ends_with(".RBAC");
}

bool can_retry(resource_type type, const stored_resource& rejected) {
  if (type == resource_type::secret)
    return file_certificate_in(rejected).has_value();
  return type != resource_type::extension || fallback_of(type, rejected, 1) != nullptr;
}

resource_ptr fallback_of(resource_type type, const stored_resource& rejected, std::size_t attempt) {
  const auto bytes = fallback_bytes(type, rejected.bytes, attempt);
  if (!bytes)
    return nullptr;
  auto fallback = std::make_shared<stored_resource>(rejected);
  fallback->bytes = *bytes;
  fallback->version = version_of(*bytes + rejected.note);
  return fallback;
}

resource_ptr respelled(resource_type type, const resource_ptr& wanted, std::size_t round) {
  namespace filters = envoy::extensions::filters;
  const bool is_odd = round % 2 == 1;
  auto copy = std::make_shared<stored_resource>(*wanted);
  if (tls_v3::Secret secret;
      type == resource_type::secret && secret.ParseFromString(wanted->bytes)) {
    respell_secret(is_odd, secret);
    copy->bytes = serialized(secret);
  } else if (envoy::config::core::v3::TypedExtensionConfig filter;
             type == resource_type::extension && filter.ParseFromString(wanted->bytes)) {
    respell_rbac<filters::http::rbac::v3::RBAC>(is_odd, *filter.mutable_typed_config());
    respell_rbac<filters::network::rbac::v3::RBAC>(is_odd, *filter.mutable_typed_config());
    copy->bytes = serialized(filter);
  }
  return copy;
}

}  // namespace troupe::gateway::xds
