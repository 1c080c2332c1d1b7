// Finds the common mistakes in a Lua script before a proxy is sent it. Pure.
#pragma once

#include <string>
#include <string_view>

namespace troupe::messages::extensions {

// Strings, comments, brackets and blocks must be closed, and a handler must be named. It is no
// parser, because the grammar depends on Envoy's version of LuaJIT. Empty: nothing was found.
std::string check_lua_script(std::string_view script);

}  // namespace troupe::messages::extensions
