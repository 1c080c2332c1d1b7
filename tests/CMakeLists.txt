# Mirrors the source folders: foo.cpp is tested by foo_test.cpp. Tests of whole processes are pytest's
# and Go's; tests/run starts them.
add_subdirectory(support)

set(every_kind ${CMAKE_BINARY_DIR}/tests/messages/every_kind.pb)
add_custom_command(
  OUTPUT ${every_kind}.cc ${every_kind}.h
  COMMAND ${Protobuf_PROTOC_EXECUTABLE} --proto_path=${CMAKE_SOURCE_DIR}
          --cpp_out=${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/messages/every_kind.proto
  DEPENDS messages/every_kind.proto
  COMMENT "protoc tests/messages/every_kind.proto")
add_library(messages_test_proto STATIC ${every_kind}.cc)
target_link_libraries(messages_test_proto PUBLIC troupe_proto)

# These link neither variant of the libraries that they use: each test program chooses.
troupe_library(troupe_test_helpers
  SOURCES actors/raft_peer/raft_script.cpp gateway/dns/zone.cpp messages/random_message.cpp)
target_link_libraries(troupe_test_helpers PUBLIC troupe_proto troupe_test_support fmt::fmt)

# Parsers, storage and protocol cores are tested under ASan and UBSan.
troupe_test(messages_test FOLDER messages RECURSE LINK troupe_test_helpers troupe_messages_sanitized messages_test_proto)
troupe_test(storage_test FOLDER storage RECURSE LINK troupe_storage_sanitized)
troupe_test(gateway_dns_test FOLDER gateway/dns LINK troupe_test_helpers troupe_protocols_sanitized)
foreach(part pool serf swim wire)
  # libmsgpuck is an independent msgpack implementation to compare ours with.
  troupe_test(actors_gossip_member_${part}_test FOLDER actors/gossip_member/${part}
    LINK troupe_test_helpers troupe_protocols_sanitized msgpuck)
endforeach()

# A node in a process of its own, to be killed and stopped; and one that sends a server every kind of RPC.
troupe_library(troupe_link_world SOURCES actors/rpc/transport/link_world.cpp)
target_link_libraries(troupe_link_world PUBLIC troupe_actors)
foreach(name link_node odd_peer)
  add_executable(${name} actors/rpc/transport/${name}.cpp)
  target_link_libraries(${name} PRIVATE troupe_warnings troupe_test_helpers troupe_link_world)
endforeach()

# One program for every other folder of actors/.
file(GLOB_RECURSE folders CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} actors/*_test.cpp)
list(TRANSFORM folders REPLACE "/[^/]+$" "")
list(REMOVE_DUPLICATES folders)
foreach(folder ${folders})
  string(REPLACE "/" "_" name ${folder}_test)
  if(NOT TARGET ${name})
    troupe_test(${name} FOLDER ${folder} LINK troupe_test_helpers troupe_link_world)
  endif()
endforeach()
add_dependencies(actors_rpc_transport_test link_node)

troupe_test(gateway_cli_test FOLDER gateway/cli RECURSE LINK troupe_gateway)
troupe_test(gateway_grpc_test FOLDER gateway/grpc LINK troupe_gateway)
troupe_test(gateway_http_test FOLDER gateway/http RECURSE LINK troupe_gateway)
troupe_test(gateway_xds_test FOLDER gateway/xds RECURSE LINK troupe_gateway)
# envoy_subset_test reads the subset from a file, because the linker drops unused generated code.
file(GLOB envoy_protos CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/messages/envoy/*.proto)
add_custom_command(
  OUTPUT envoy_subset.pb
  COMMAND ${Protobuf_PROTOC_EXECUTABLE} --proto_path=${CMAKE_SOURCE_DIR} --include_imports
          --descriptor_set_out=envoy_subset.pb ${envoy_protos}
  DEPENDS ${envoy_protos})
add_custom_target(envoy_subset DEPENDS envoy_subset.pb)
add_dependencies(gateway_xds_test envoy_subset)
troupe_test(agent_config_test FOLDER deploy RECURSE LINK troupe_agent)
troupe_test(gossip_live_test FOLDER bench/gossip_scale/live LINK troupe_gossip_live_parts)
troupe_test(gossip_scale_test FOLDER bench/gossip_scale/simulated LINK troupe_gossip_sim)
troupe_test(gossip_simulation_test FOLDER simulation/gossip LINK troupe_gossip_sim)

foreach(folder faults fuzz gossip simulation)
  add_subdirectory(${folder})
endforeach()
