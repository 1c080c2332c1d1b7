// builtin/lua as Envoy's filter. Pure.
#pragma once

#include <optional>
#include <string>

#include "messages/envoy/lua.pb.h"
#include "messages/extensions/extension.hpp"

namespace troupe::gateway::xds {

using lua_settings = envoy::extensions::filters::http::lua::v3::Lua;

lua_settings lua_filter(const messages::extensions::extension& wanted);
lua_settings caller_metadata_filter();

// What replaces an ECDS resource whose script Envoy has rejected: a guard fails requests, another
// script does nothing. Else Envoy would run what last had that name, and reject new listeners that
// use it. Unset: it is no script.
std::optional<std::string> script_fallback(const std::string& extension);

}  // namespace troupe::gateway::xds
