# Writes PROTO's NAME_visitor.hpp with visit_ONEOF(message, visit), which passes the field that is set, or
# std::monostate, to `visit`. A new case then compiles only once every visitor can handle its type.
function(troupe_oneof_visitor proto oneof)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${proto}.proto)
  file(READ ${CMAKE_SOURCE_DIR}/${proto}.proto text)
  string(REGEX REPLACE "//[^\n]*" "" text "${text}")
  string(REPLACE ";" "," text "${text}")
  if(NOT text MATCHES "message ([A-Za-z]+) {[ \n]*oneof ${oneof} {([^}]*)}")
    message(FATAL_ERROR "${proto}.proto has no message that begins with oneof ${oneof}")
  endif()
  set(type ${CMAKE_MATCH_1})
  string(REGEX MATCHALL "[a-z0-9_]+ *= *[0-9]+" fields "${CMAKE_MATCH_2}")
  set(cases "")
  foreach(field ${fields})
    string(REGEX MATCH "([a-z0-9_]+) *= *([0-9]+)" field ${field})
    set(number ${CMAKE_MATCH_2})
    string(REGEX REPLACE "^register$" "register_" name ${CMAKE_MATCH_1})
    string(APPEND cases "    case ${number}:
      if constexpr (std::is_const_v<Message>)
        return visit(message.${name}());
      else
        return visit(*message.mutable_${name}());\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/${proto}_visitor.hpp @ONLY CONTENT [[
// Generated from @proto@.proto by oneof_visitor.cmake.
#pragma once
#include <type_traits>
#include <variant>
#include "@proto@.pb.h"

namespace troupe::messages {

template <class Message, class Visit>
  requires std::is_same_v<const Message, const @type@>
auto visit_@oneof@(Message& message, Visit visit) {
  std::conditional_t<std::is_const_v<Message>, const std::monostate, std::monostate> none{};
  switch (static_cast<int>(message.@oneof@_case())) {
@cases@    default:
      return visit(none);
  }
}

}  // namespace troupe::messages
]])
endfunction()
