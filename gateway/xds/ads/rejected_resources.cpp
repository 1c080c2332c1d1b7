#include "gateway/xds/ads/rejected_resources.hpp"

#include <memory>

#include "gateway/xds/resources/key_set_fallback.hpp"
#include "gateway/xds/resources/lua_filter.hpp"
#include "gateway/xds/resources/tls.hpp"

namespace troupe::gateway::xds {

namespace {

std::optional<tls_v3::Secret> file_certificate_in(const stored_resource& stored) {
  tls_v3::Secret secret;
  if (!secret.ParseFromString(stored.bytes) ||
      !secret.tls_certificate().certificate_chain().has_filename())
    return std::nullopt;
  return secret;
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
  if (type != resource_type::extension)
    return nullptr;
  auto bytes = key_set_fallback(rejected.bytes, attempt);
  if (!bytes && attempt == 1)
    bytes = script_fallback(rejected.bytes);
  if (!bytes)
    return nullptr;
  return std::make_shared<const stored_resource>(
      stored_resource{rejected.name, version_of(*bytes), *bytes, {}});
}

resource_ptr with_respelled_path(const resource_ptr& rejected, std::size_t round) {
  auto secret = file_certificate_in(*rejected);
  if (!secret)
    return rejected;
  auto& path = *secret->mutable_tls_certificate()->mutable_certificate_chain()->mutable_filename();
  path.insert(path.starts_with('/') ? 1 : 0, round % 2 == 0 ? "././" : "./");
  return std::make_shared<const stored_resource>(
      stored_resource{rejected->name, rejected->version, serialized(*secret), {}});
}

}  // namespace troupe::gateway::xds
