# Pools of real members on this machine. What needs neither CAF nor processes is a library of its
# own, for its tests.
troupe_library(troupe_gossip_live_parts EXCLUDE "(/live_members|/serf_agents|/live_command)\\.cpp$")
target_link_libraries(troupe_gossip_live_parts PUBLIC troupe_gossip_sim troupe_protocols)

troupe_library(troupe_gossip_live EXCLUDE "(/live_options|/live_report|/serf_log|/sightings)\\.cpp$")
target_link_libraries(troupe_gossip_live
  PUBLIC troupe_gossip_live_parts troupe_actors)
