# What judges, pure; then the actor.
troupe_library(troupe_autopilot_core EXCLUDE "_actor\\.cpp$")
target_link_libraries(troupe_autopilot_core PUBLIC troupe_messages)

troupe_library(troupe_autopilot EXCLUDE "/(autopilot_core|server_members|state_check_core)\\.cpp$")
target_link_libraries(troupe_autopilot PUBLIC troupe_autopilot_core troupe_runtime CAF::core)
