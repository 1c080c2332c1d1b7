# Headers that nearly all files share are compiled once. Only third-party headers and messages that
# most units of a layer include belong here, because a change to one recompiles the layer.
option(PRECOMPILE "Compile shared headers once, and files in groups" ON)
include(unity)

set(base_headers
  <algorithm> <array> <charconv> <chrono> <cstdint> <cstring> <deque> <filesystem> <functional> <map>
  <memory> <optional> <random> <set> <span> <string> <string_view> <unordered_map> <utility> <variant> <vector>
  <fmt/core.h> <google/protobuf/struct.pb.h> <google/protobuf/util/message_differencer.h> <messages/common.pb.h>
  <messages/acl/acl.pb.h> <messages/agent/agent.pb.h> <messages/ca/enrollment.pb.h> <messages/catalog/catalog.pb.h>
  <messages/catalog/overview.pb.h> <messages/catalog/timeline.pb.h> <messages/cluster/raft.pb.h> <messages/proposal.pb.h>)
set(caf_headers ${base_headers}
  <caf/actor_clock.hpp> <caf/actor_system.hpp> <caf/replies_to.hpp> <caf/send.hpp> <caf/stateful_actor.hpp>
  <caf/typed_actor.hpp> <caf/typed_event_based_actor.hpp> <actors/runtime/protobuf_messages.hpp>
  <caf/event_based_actor.hpp> <messages/change_set.pb.h> <messages/gossip/event.pb.h> <messages/gossip/gossip.pb.h>)

# GCC 12 forgets that a header is the system's once it is precompiled, and warns of its own library.
# In a group, a variable may shadow another file's private name, which is harmless.
# The cache leaves these out of account, for they change no object.
file(STRINGS ${CMAKE_SOURCE_DIR}/deploy/cmake/precompiled_warnings precompiled_warnings)
separate_arguments(precompiled_warnings)

function(troupe_precompiled_headers layer)
  cmake_parse_arguments(arg "" "" "LINK;HEADERS" ${ARGN})
  add_library(precompiled_${layer} OBJECT EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/deploy/cmake/empty.cpp)
  target_link_libraries(precompiled_${layer} PRIVATE troupe_warnings troupe_proto_headers fmt::fmt ${arg_LINK})
  target_compile_options(precompiled_${layer} PRIVATE -fpch-preprocess)
  target_precompile_headers(precompiled_${layer} PRIVATE ${arg_HEADERS})
endfunction()

# For each unit: CMake's REUSE_FROM would give CAF to a whole target, of which a fifth needs it.
function(troupe_use_precompiled target)
  get_target_property(units ${target} SOURCES)
  get_target_property(libraries ${target} LINK_LIBRARIES)
  foreach(unit ${units})
    if(troupe_test_options IN_LIST libraries)
      set(layer tests)
    elseif(troupe_sanitizers IN_LIST libraries AND NOT SANITIZE)
      set(layer sanitized)
    elseif(unit MATCHES "/unit_caf[^/]*$")
      set(layer caf)
    else()
      set(layer base)
    endif()
    set(header ${CMAKE_BINARY_DIR}/CMakeFiles/precompiled_${layer}.dir/cmake_pch.hxx)
    set_source_files_properties(${unit} TARGET_DIRECTORY ${target} PROPERTIES
      COMPILE_OPTIONS "-fpch-preprocess;${precompiled_warnings};-Winvalid-pch;-include;${header}"
      OBJECT_DEPENDS ${header}.gch)
    add_dependencies(${target} precompiled_${layer})
  endforeach()
endfunction()

# Runs last, because targets are derived from each other's source lists.
function(troupe_precompile)
  if(NOT PRECOMPILE)
    return()
  endif()
  troupe_precompiled_headers(base HEADERS ${base_headers})
  troupe_precompiled_headers(caf LINK CAF::core HEADERS ${caf_headers})
  if(TROUPE_TESTS)
    troupe_precompiled_headers(sanitized LINK troupe_sanitizers HEADERS ${base_headers})
    troupe_precompiled_headers(tests LINK CAF::core troupe_test_options
      HEADERS ${caf_headers} <gmock/gmock.h> <gtest/gtest.h>)
  endif()
  get_property(targets GLOBAL PROPERTY troupe_targets)
  foreach(target ${targets})
    troupe_compile_together(${target})
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      troupe_use_precompiled(${target})
    endif()
  endforeach()
endfunction()
