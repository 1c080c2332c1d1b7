troupe_library(troupe_mock_pool SOURCES mock_pool.cpp)
target_link_libraries(troupe_mock_pool PUBLIC troupe_load troupe_gossip_sim troupe_protocols)
troupe_program(bench_mock_pool mock_pool_main.cpp LINK troupe_mock_pool)
set_target_properties(bench_mock_pool PROPERTIES OUTPUT_NAME mock_pool)

troupe_program(bench_fleet main.cpp real_hosts.cpp server_link.cpp simulated_agent.cpp simulated_hosts.cpp turnover.cpp
  LINK troupe_mock_pool troupe_actors)
set_target_properties(bench_fleet PROPERTIES OUTPUT_NAME fleet)
