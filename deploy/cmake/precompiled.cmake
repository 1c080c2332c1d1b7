# Two thirds of a small file's compile time are headers that nearly all files share. They are compiled
# once a layer: what a target links says which it gets. And small files are compiled together.
option(PRECOMPILE "Compile shared headers once, and small files together" ON)
include(unity)

function(troupe_precompiled_headers layer)
  cmake_parse_arguments(arg "" "" "LINK;OPTIONS;HEADERS" ${ARGN})
  add_library(precompiled_${layer} STATIC EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/deploy/cmake/empty.cpp)
  target_include_directories(precompiled_${layer} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(precompiled_${layer} PRIVATE troupe_warnings ${arg_LINK})
  target_compile_options(precompiled_${layer} PRIVATE -fpch-preprocess ${arg_OPTIONS})
  target_precompile_headers(precompiled_${layer} PRIVATE ${arg_HEADERS})
endfunction()

# GCC 12 forgets that a header is the system's once it is precompiled, and warns of its own library.
# The cache leaves these out of account, for they change no object.
file(STRINGS ${CMAKE_SOURCE_DIR}/deploy/cmake/precompiled_warnings precompiled_warnings)
separate_arguments(precompiled_warnings)

# What protoc's own code begins with.
set(proto_headers
  <algorithm> <google/protobuf/descriptor.h> <google/protobuf/extension_set.h>
  <google/protobuf/generated_message_reflection.h> <google/protobuf/io/coded_stream.h>
  <google/protobuf/map.h> <google/protobuf/map_entry.h> <google/protobuf/map_field_inl.h>
  <google/protobuf/reflection_ops.h> <google/protobuf/struct.pb.h> <google/protobuf/wire_format.h>)
set(messages_headers
  <algorithm> <array> <charconv> <chrono> <cstdint> <cstring> <deque> <filesystem> <functional> <map>
  <memory> <optional> <random> <set> <span> <string> <string_view> <unordered_map> <utility> <vector>
  <fmt/core.h> <google/protobuf/util/message_differencer.h> <messages/agent/agent.pb.h> <messages/command.pb.h>)
set(actors_headers
  <caf/actor_clock.hpp> <caf/actor_system.hpp> <caf/replies_to.hpp> <caf/stateful_actor.hpp>
  <caf/typed_actor.hpp> <caf/typed_event_based_actor.hpp> <actors/runtime/protobuf_messages.hpp>
  <messages/cluster/autopilot.pb.h> <messages/catalog/catalog.pb.h> <messages/ca/connect.pb.h> <messages/catalog/coordinate.pb.h>
  <messages/gossip/event.pb.h> <messages/gossip/gossip.pb.h> <messages/kv/kv.pb.h> <messages/agent/metrics.pb.h>
  <messages/prepared_query/query.pb.h> <messages/cluster/raft.pb.h> <messages/session/session.pb.h> <messages/txn/txn.pb.h>)
set(tests_headers <gmock/gmock.h> <gtest/gtest.h>)

# Whether a target links a library, itself or by another one.
function(troupe_links_to result target library)
  get_property(known GLOBAL PROPERTY troupe_${target}_links_to_${library} SET)
  if(NOT known)
    set(found FALSE)
    set(linked)
    foreach(property LINK_LIBRARIES INTERFACE_LINK_LIBRARIES)
      get_target_property(libraries ${target} ${property})
      if(libraries)
        list(APPEND linked ${libraries})
      endif()
    endforeach()
    if(library IN_LIST linked)
      set(found TRUE)
    else()
      foreach(next ${linked})
        if(next MATCHES "^troupe_" AND TARGET ${next})
          troupe_links_to(found ${next} ${library})
          if(found)
            break()
          endif()
        endif()
      endforeach()
    endif()
    set_property(GLOBAL PROPERTY troupe_${target}_links_to_${library} ${found})
  endif()
  get_property(found GLOBAL PROPERTY troupe_${target}_links_to_${library})
  set(${result} ${found} PARENT_SCOPE)
endfunction()

function(troupe_precompile)
  if(NOT PRECOMPILE)
    return()
  endif()
  troupe_precompiled_headers(proto LINK protobuf::libprotobuf HEADERS ${proto_headers})
  target_compile_options(troupe_proto PRIVATE -fpch-preprocess ${precompiled_warnings})
  target_precompile_headers(troupe_proto REUSE_FROM precompiled_proto)
  troupe_precompiled_headers(messages LINK troupe_proto fmt::fmt HEADERS ${messages_headers})
  troupe_precompiled_headers(actors LINK troupe_proto fmt::fmt CAF::core
    HEADERS ${messages_headers} ${actors_headers})
  troupe_precompiled_headers(sanitized LINK troupe_proto fmt::fmt troupe_sanitizers HEADERS ${messages_headers})
  if(TROUPE_TESTS)
    troupe_precompiled_headers(tests_of_messages LINK troupe_proto fmt::fmt GTest::gmock
      OPTIONS -O0 -U_FORTIFY_SOURCE HEADERS ${messages_headers} ${tests_headers})
    troupe_precompiled_headers(tests_of_actors LINK troupe_proto fmt::fmt CAF::core GTest::gmock
      OPTIONS -O0 -U_FORTIFY_SOURCE HEADERS ${messages_headers} ${actors_headers} ${tests_headers})
  endif()
  troupe_use_precompiled(${CMAKE_SOURCE_DIR})
endfunction()

function(troupe_use_precompiled folder)
  get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(subfolder ${subfolders})
    troupe_use_precompiled(${subfolder})
  endforeach()
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(NOT type MATCHES "EXECUTABLE|STATIC_LIBRARY" OR target MATCHES "^precompiled_")
      continue()
    endif()
    troupe_links_to(has_protobuf ${target} troupe_proto)
    troupe_links_to(has_caf ${target} CAF::core)
    troupe_links_to(is_test ${target} GTest::gtest_main)
    if(NOT has_protobuf)
      continue()
    endif()
    troupe_compile_together(${target})
    get_target_property(own_libraries ${target} LINK_LIBRARIES)
    set(layer messages)
    if(has_caf)
      set(layer actors)
    endif()
    if(is_test)
      set(layer tests_of_${layer})
    elseif(troupe_sanitizers IN_LIST own_libraries AND NOT SANITIZE)
      set(layer sanitized)
    endif()
    target_compile_options(${target} PRIVATE -fpch-preprocess ${precompiled_warnings})
    target_precompile_headers(${target} REUSE_FROM precompiled_${layer})
  endforeach()
endfunction()
