file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} *.proto)
list(TRANSFORM protos PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE proto_paths)
list(TRANSFORM protos REPLACE "(.+)proto$" "${CMAKE_BINARY_DIR}/\\1pb.h;${CMAKE_BINARY_DIR}/\\1pb.cc" OUTPUT_VARIABLE generated)
set(run_protoc ${CMAKE_SOURCE_DIR}/deploy/cmake/run_protoc.cmake)
add_custom_command(
  OUTPUT protoc.stamp
  BYPRODUCTS ${generated}
  COMMAND ${CMAKE_COMMAND} -DPROTOC=${Protobuf_PROTOC_EXECUTABLE} "-DPROTOS=${protos}" -DOUT=${CMAKE_BINARY_DIR} -P ${run_protoc}
  COMMAND ${CMAKE_COMMAND} -E touch ${CMAKE_CURRENT_BINARY_DIR}/protoc.stamp
  DEPENDS ${proto_paths} ${run_protoc} ${Protobuf_PROTOC_EXECUTABLE}
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMENT protoc VERBATIM)
add_custom_target(troupe_protoc DEPENDS protoc.stamp)

file(CONFIGURE OUTPUT release_version.hpp CONTENT "#pragma once\n#define TROUPE_VERSION \"${PROJECT_VERSION}\"\n")

include(oneof_visitor)
troupe_oneof_visitor(messages/command kind)
troupe_oneof_visitor(messages/config_entry/config_entry definition)

add_library(troupe_proto_headers INTERFACE)
add_dependencies(troupe_proto_headers troupe_protoc)
target_include_directories(troupe_proto_headers SYSTEM INTERFACE ${CMAKE_BINARY_DIR})
target_link_libraries(troupe_proto_headers INTERFACE protobuf::libprotobuf)

function(troupe_proto_library name)
  add_library(${name} STATIC ${ARGN})
  troupe_compile_together(${name})
  target_link_libraries(${name} PUBLIC troupe_proto_headers)
  # Protobuf's debug checks are a fifth of the generated code. Our own calls keep their bounds checks.
  target_compile_definitions(${name} PRIVATE $<$<CONFIG:Release,Optimized>:NDEBUG>)
  if(SANITIZE MATCHES "address")
    # Instrumented, protoc's code takes minutes to compile, and it is not ours to fix. The thread
    # sanitizer must see it all the same: a race may stand there that our code made.
    target_compile_options(${name} PRIVATE -fno-sanitize=all)
  endif()
endfunction()

# What reading a configuration file needs is separate, because the gossip simulator needs no more.
set(config_protos agent/agent agent/config agent/setting catalog/catalog catalog/coordinate common json/json_options)
list(TRANSFORM config_protos REPLACE ".+" "${CMAKE_CURRENT_SOURCE_DIR}/\\0.proto")
troupe_proto_library(troupe_config_proto ${config_protos})
file(GLOB config_sources CONFIGURE_DEPENDS filter/go_text.cpp go_compat/*.cpp hcl/*.cpp text/*.cpp)
troupe_library(troupe_config_text SOURCES ${config_sources} ${CMAKE_SOURCE_DIR}/actors/system/text_file.cpp)
target_link_libraries(troupe_config_text PUBLIC troupe_config_proto fmt::fmt re2::re2)
troupe_sanitized(troupe_config_text)

list(REMOVE_ITEM proto_paths ${config_protos})
troupe_proto_library(troupe_proto ${proto_paths})
target_link_libraries(troupe_proto PUBLIC troupe_config_proto)
troupe_library(troupe_messages RECURSE WITHOUT troupe_config_text)
target_link_libraries(troupe_messages PUBLIC troupe_config_text troupe_proto jose::jose OpenSSL::Crypto)
troupe_sanitized(troupe_messages)
