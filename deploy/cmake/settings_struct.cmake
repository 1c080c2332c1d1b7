# Writes messages/agent/config_struct.hpp: for each message of config.proto, a struct with a member for each setting
# that has an effect. Aliases, and fields whose type is from another file, get none.
function(troupe_settings_struct proto)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${proto}.proto)
  file(READ ${CMAKE_SOURCE_DIR}/${proto}.proto text)
  string(REPLACE "\\\"" "" text "${text}")
  string(REGEX REPLACE "\"[^\"\n]*\"|//[^\n]*" "" text "${text}")
  string(REGEX REPLACE "field {[^}]*}|[][]" "" text "${text}")
  string(REPLACE "\n}" ";end;" text "${text}")

  set(type_bool bool)
  set(type_double double)
  set(type_int32 std::int32_t)
  set(type_int64 std::int64_t)
  set(type_string std::string)
  set(type_DURATION std::chrono::nanoseconds)
  set(type_DURATIONS "std::map<std::string, std::chrono::nanoseconds>")
  set(type_NETWORKS messages::allowed_networks)
  set(type_WORDS std::vector<std::string>)
  set(structs "")
  foreach(statement IN LISTS text)
    if(statement MATCHES "message ([A-Za-z]+) {")
      set(message ${CMAKE_MATCH_1})
      set(members "")
      set(visits "")
    endif()
    if(statement STREQUAL "end")
      string(REGEX REPLACE "^Config$" "AgentSettings" name ${message})
      string(REGEX REPLACE "Config$" "Block" name ${name})
      string(REGEX REPLACE "([a-z])([A-Z])" "\\1_\\2" name ${name})
      string(TOLOWER ${name} type_${message})
      string(APPEND structs "struct ${type_${message}} {\n${members}\n  void for_each(const auto& visit) {\n${visits}  }\n};\n\n")
    elseif(NOT statement MATCHES "effect:|alias_of:")
      string(REGEX MATCH "(optional|repeated|map<string,) ([A-Za-z0-9.]+)>? ([a-z0-9_]+) =" found "${statement}")
      set(label ${CMAKE_MATCH_1})
      set(type "${type_${CMAKE_MATCH_2}}")
      set(key ${CMAKE_MATCH_3})
      if(NOT found OR NOT type)
        continue()
      elseif(statement MATCHES "DURATIONS?|NETWORKS|WORDS")
        set(type ${type_${CMAKE_MATCH_0}})
      elseif(label STREQUAL "repeated")
        set(type "std::vector<${type}>")
      elseif(NOT label STREQUAL "optional")
        set(type "std::map<std::string, ${type}>")
      endif()
      string(REGEX REPLACE "^default$" "default_" member ${key})
      string(APPEND members "  ${type} ${member}{};\n")
      string(APPEND visits "    visit(\"${key}\", ${member});\n")
    endif()
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${proto}_struct.hpp @ONLY CONTENT [[
// Generated from @proto@.proto by settings_struct.cmake.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>
#include "messages/network/allowed_networks.hpp"

namespace troupe::agent {

@structs@}  // namespace troupe::agent
]])
endfunction()
