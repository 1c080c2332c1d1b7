# Pools of many members in virtual time around the agents' own swim_core; tests and live
# pools use it too.
troupe_library(troupe_gossip_sim EXCLUDE "/main\\.cpp$")
target_link_libraries(troupe_gossip_sim
  PUBLIC troupe_swim Threads::Threads PRIVATE fmt::fmt)

add_subdirectory(live)
add_subdirectory(report)
add_subdirectory(tune)
troupe_program(gossip_scale main.cpp LINK troupe_gossip_report troupe_gossip_tune troupe_gossip_live)
target_compile_definitions(gossip_scale PRIVATE GOSSIP_SCALE_LIVE)
# Without `live`, which needs most of the agent.
troupe_program(gossip_scale_virtual main.cpp LINK troupe_gossip_report troupe_gossip_tune)
