// EnvoyExtensions: where each applies, and whether a proxy may run without it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "messages/catalog/catalog.pb.h"
#include "messages/extensions/arguments.pb.h"

namespace troupe::messages::extensions {

using extension_list = google::protobuf::RepeatedPtrField<EnvoyExtension>;

inline constexpr const char* lua_name = "builtin/lua";
inline constexpr const char* authz_name = "builtin/ext-authz";

// All listeners of a gateway are inbound.
enum class side : std::uint8_t { inbound, outbound };

struct extension {
  std::string name;
  std::string proxy_type;
  side listeners = side::inbound;
  bool is_required = false;
  bool is_guard = false;  // it is Required, or may be what denies requests
  std::string defect;     // why not even Envoy can apply it; empty: it can
  std::string script;
  AuthzArguments authz;

  bool is_supported() const { return name == lua_name || name == authz_name; }
  // With a defect, a Required one is for every kind of proxy, as is one with an unknown ProxyType.
  bool is_for(const std::string& kind) const;
  // Whether it asks this service about inbound traffic.
  bool checks_with(const std::string& service) const;
};

extension read_extension(const EnvoyExtension& written);

// Each returns why it is refused; empty: it is valid.
// Only guards that cannot be applied, so it passes whatever an earlier release accepted.
std::string validate_guards(const extension_list& all);
// For new writes: any mistake in a supported extension of `service`, or of all services for "".
std::string mistake_in(const extension& one, const std::string& service);
// Both.
std::string validate_registered(const NodeService& service);

// Of its public listener.
bool has_http_protocol(const NodeService& service);

// For a data plane other than Envoy: why these listeners must stay closed.
std::vector<std::string> extension_refusals(const NodeService& service, side listeners);
// The extensions that it runs without.
void warn_of_skipped(const NodeService& service, std::vector<std::string>& warnings);

}  // namespace troupe::messages::extensions
