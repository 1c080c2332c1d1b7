# Consensus: the protocol is a library of its own, without CAF, for tests and the simulation.
troupe_library(troupe_raft_core EXCLUDE "_actor[^/]*\\.cpp$" "/raft_group" "/raft_metrics" "/state_checks")
target_link_libraries(troupe_raft_core PUBLIC troupe_messages)

troupe_library(troupe_raft EXCLUDE "/raft_core" "/raft_options" "/cached_log" "/follower_progress"
               "/raft_invariants" "/configuration_history" "/timeline_lines" "/cluster_guard")
target_link_libraries(troupe_raft PUBLIC troupe_raft_core troupe_runtime troupe_storage CAF::core)
