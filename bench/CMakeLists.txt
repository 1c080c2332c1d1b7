add_subdirectory(gossip_scale EXCLUDE_FROM_ALL)
if(NOT TROUPE_BENCHMARKS AND NOT TROUPE_TESTS)
  return()
endif()
set_target_properties(gossip_scale gossip_scale_virtual PROPERTIES EXCLUDE_FROM_ALL OFF)

# The program build/bench/NAME, from FOLDER/NAME.cpp.
function(troupe_benchmark folder name)
  if(benchmark::benchmark IN_LIST ARGN AND NOT TROUPE_BENCHMARKS)
    return()
  endif()
  troupe_program(bench_${name} ${folder}/${name}.cpp LINK ${ARGN})
  set_target_properties(bench_${name} PROPERTIES OUTPUT_NAME ${name})
endfunction()

troupe_library(troupe_load SOURCES support/load_client.cpp support/child_process.cpp support/yardsticks.cpp
  support/datacenter_agents.cpp support/dns_load.cpp support/kept_connection.cpp support/watchers.cpp)
target_link_libraries(troupe_load PUBLIC troupe_asio Threads::Threads)
troupe_library(troupe_link_node SOURCES support/link_node.cpp)
target_link_libraries(troupe_link_node PUBLIC troupe_actors)

troupe_benchmark(components json_codec troupe_messages benchmark::benchmark)
troupe_benchmark(components filter troupe_messages benchmark::benchmark)
troupe_benchmark(components storage troupe_storage benchmark::benchmark)
troupe_benchmark(components reads troupe_actors benchmark::benchmark)
troupe_benchmark(components gossip_wire troupe_protocols benchmark::benchmark)
troupe_benchmark(components gossip_core troupe_gossip_sim troupe_protocols benchmark::benchmark)
troupe_benchmark(components health_checks troupe_actors)
troupe_benchmark(components peer_link troupe_link_node troupe_load)

troupe_benchmark(scale many troupe_load)
troupe_benchmark(scale growth troupe_load)
troupe_benchmark(scale returning_agents troupe_link_node troupe_load)

troupe_program(bench_beside_etcd etcd/beside_etcd.cpp etcd/etcd_servers.cpp etcd/grpc_load.cpp LINK troupe_load nghttp2::nghttp2)
set_target_properties(bench_beside_etcd PROPERTIES OUTPUT_NAME beside_etcd)

add_subdirectory(fleet)
add_subdirectory(overload)

# Shortcuts for groups of beside_consul.
foreach(group one_server datacenter between_datacenters access_control sealed state_checks)
  configure_file(harness/shortcut.in ${group} @ONLY)
  add_custom_target(bench_${group})
endforeach()
