# Mirrors the source folders: foo.cpp is tested by foo_test.cpp. Tests of whole processes are pytest's
# and Go's; tests/run starts them.
include(troupe_tests)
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

# Parsers, storage and protocol cores are also tested under ASan and UBSan.
troupe_test(messages SANITIZED FOLDERS messages LINK troupe_test_helpers troupe_protocols messages_test_proto)
troupe_test(storage SANITIZED FOLDERS storage LINK troupe_storage)
# libmsgpuck is an independent msgpack implementation to compare ours with.
set(gossip actors/gossip_member)
troupe_test(protocols SANITIZED FOLDERS ${gossip}/exclusion ${gossip}/pool ${gossip}/serf ${gossip}/swim ${gossip}/wire gateway/dns
  LINK troupe_test_helpers troupe_protocols msgpuck)

# A node in a process of its own, to be killed and stopped; and one that sends a server every kind of RPC.
troupe_library(troupe_link_world SOURCES actors/rpc/transport/link_world.cpp)
target_link_libraries(troupe_link_world PUBLIC troupe_actors)
foreach(name link_node odd_peer)
  troupe_program(${name} actors/rpc/transport/${name}.cpp LINK troupe_test_helpers troupe_link_world)
endforeach()

troupe_program(crashing_program actors/system/crashing_program.cpp LINK troupe_interposers troupe_actors)
add_dependencies(test_programs crashing_program)

troupe_test(actors FOLDERS actors LINK troupe_test_helpers troupe_link_world)
add_dependencies(actors_test link_node)

troupe_test(gateway FOLDERS gateway LINK troupe_test_helpers troupe_gateway)
# envoy_subset_test reads the subset from a file, because the linker drops unused generated code.
file(GLOB envoy_protos CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/messages/envoy/*.proto)
add_custom_command(
  OUTPUT envoy_subset.pb
  COMMAND ${Protobuf_PROTOC_EXECUTABLE} --proto_path=${CMAKE_SOURCE_DIR} --include_imports
          --descriptor_set_out=envoy_subset.pb ${envoy_protos}
  DEPENDS ${envoy_protos})
add_custom_target(envoy_subset DEPENDS envoy_subset.pb)
add_dependencies(gateway_test envoy_subset)
troupe_test(agent FOLDERS deploy LINK troupe_agent)
troupe_test(gossip_scale FOLDERS bench/gossip_scale simulation/gossip LINK troupe_gossip_live_parts troupe_gossip_report)

foreach(folder faults fuzz gossip simulation simulation/requests)
  add_subdirectory(${folder})
endforeach()
add_dependencies(test_programs bench_fleet bench_mock_pool bench_overload check_history gossip_node gossip_scale odd_peer
  faulty_calls many_cores shifted_clock simulate simulate_requests slow_disk true_timers)
