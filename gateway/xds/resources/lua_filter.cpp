#include "gateway/xds/resources/lua_filter.hpp"

#include <utility>

#include <fmt/format.h>

#include "gateway/xds/resources/resource_set.hpp"

namespace troupe::gateway::xds {

namespace {

// Ends a script that requests may pass without.
constexpr const char* optional_script_mark = "\n-- optional";

constexpr const char* failing_script = R"lua(function envoy_on_request(handle)
  handle:respond({[":status"] = "500"}, "a Lua extension could not be loaded")
end)lua";

// The dynamic metadata "consul" names the caller. It comes from the certificate, not from a header.
constexpr const char* caller_metadata_script = R"lua(function envoy_on_request(handle)
  local info = handle:streamInfo()
  local domain, datacenter, service = info:downstreamSslConnection():uriSanPeerCertificate()[1]
    :match("^spiffe://([^/]+).-/dc/([^/]+)/svc/([^/]+)$")
  service = service:gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end)
  for key, value in pairs({["trust-domain"] = domain, partition = "default", namespace = "default",
                           datacenter = datacenter, service = service}) do
    info:dynamicMetadata():set("consul", key, value)
  end
end)lua";

// By itself, Envoy forwards a request whose script has raised an error. Line numbers are kept.
constexpr const char* required_script = R"lua((function(...) {}
end)()
local on_request = envoy_on_request
assert(on_request or envoy_on_response, "the script defines no handler")
envoy_on_request = on_request and function(handle)
  local ok, why = pcall(on_request, handle)
  if not ok then
    handle:logErr(tostring(why))
    handle:respond({{[":status"] = "500"}}, "a required Lua extension failed")
  end
end)lua";

lua_settings inline_script(std::string script) {
  lua_settings filter;
  filter.mutable_default_source_code()->set_inline_string(std::move(script));
  return filter;
}

}  // namespace

lua_settings lua_filter(const messages::extensions::extension& wanted) {
  if (wanted.is_required)
    return inline_script(fmt::format(required_script, wanted.script));
  return inline_script(wanted.script + (wanted.is_guard ? "\n" : optional_script_mark));
}

lua_settings caller_metadata_filter() {
  return inline_script(caller_metadata_script);
}

std::optional<std::string> script_fallback(const std::string& extension) {
  envoy::config::core::v3::TypedExtensionConfig parsed;
  lua_settings rejected;
  if (!parsed.ParseFromString(extension) || !parsed.typed_config().UnpackTo(&rejected))
    return std::nullopt;
  const bool is_optional =
      rejected.default_source_code().inline_string().ends_with(optional_script_mark);
  pack(is_optional ? lua_settings() : inline_script(failing_script),
       *parsed.mutable_typed_config());
  return serialized(parsed);
}

}  // namespace troupe::gateway::xds
