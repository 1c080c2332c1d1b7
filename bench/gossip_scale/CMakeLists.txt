# Pools of many members in virtual time around the agents' own swim_core; tests and live
# pools use it too.
troupe_library(troupe_gossip_sim EXCLUDE "/main\\.cpp$")
target_link_libraries(troupe_gossip_sim
  PUBLIC troupe_protocols Threads::Threads PRIVATE fmt::fmt)

add_subdirectory(live)
add_subdirectory(tune)
add_executable(gossip_scale main.cpp)
target_include_directories(gossip_scale PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(gossip_scale PRIVATE troupe_warnings troupe_gossip_sim troupe_gossip_live troupe_gossip_tune)
