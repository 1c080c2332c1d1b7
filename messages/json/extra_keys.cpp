#include "messages/json/extra_keys.hpp"

#include "messages/hcl/field_names.hpp"

namespace troupe::messages::json {

namespace {

struct extra_key_rule {
  std::string_view type;
  std::string_view key;  // "*": any
  extra_key treatment;
};

constexpr extra_key_rule extra_key_rules[] = {
    {"AclToken", "rules", extra_key::only_empty},
    {"CheckDefinition", "proxygrpc", extra_key::only_empty},
    {"CheckDefinition", "proxyhttp", extra_key::only_empty},
    {"CoordinateUpdateBody", "token", extra_key::ignored},
    {"DeregisterRequest", "peername", extra_key::only_empty},
    {"DeregisterRequest", "token", extra_key::ignored},
    {"HealthCheck", "namespace", extra_key::tenancy},
    {"HealthCheck", "partition", extra_key::tenancy},
    {"HealthCheckDefinition", "*", extra_key::ignored},
    {"Node", "partition", extra_key::tenancy},
    {"NodeService", "contenthash", extra_key::read_only},
    {"NodeService", "datacenter", extra_key::read_only},
    {"NodeService", "namespace", extra_key::tenancy},
    {"NodeService", "partition", extra_key::tenancy},
    {"PeerMeta", "*", extra_key::ignored},
    {"RegisterRequest", "createindex", extra_key::read_only},
    {"RegisterRequest", "modifyindex", extra_key::read_only},
    {"RegisterRequest", "peername", extra_key::only_empty},
    {"RegisterRequest", "token", extra_key::ignored},
    {"ServiceConnect", "*", extra_key::ignored},
    {"ServiceConnectDefinition", "*", extra_key::ignored},
    {"TxnKvOp", "namespace", extra_key::tenancy},
    {"TxnKvOp", "partition", extra_key::tenancy},
};

}  // namespace

extra_key classify_extra_key(const google::protobuf::Descriptor& type, std::string_view key) {
  const auto plain = hcl::plain(key);
  for (const auto& rule : extra_key_rules) {
    if (rule.type == type.name() && (rule.key == "*" || rule.key == plain))
      return rule.treatment;
  }
  return hcl::is_tenancy_key(type, key) ? extra_key::tenancy : extra_key::unknown;
}

bool accepts_snake_case(const google::protobuf::Descriptor& type) {
  return type.name() == "ServiceProxy" || type.name() == "Upstream" || type.name() == "ExposePath";
}

}  // namespace troupe::messages::json
