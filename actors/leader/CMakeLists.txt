# The decisions of the leader's duties, without CAF; the actor.
troupe_library(troupe_leader_core EXCLUDE "_actor\\.cpp$")
target_link_libraries(troupe_leader_core PUBLIC troupe_messages troupe_acl troupe_auth troupe_certificates)

troupe_library(troupe_leader
               EXCLUDE "/(acl_review|first_access|heard_members|member_reconcile|node_names|root_review|tombstone_timetable)\\.cpp$")
target_link_libraries(troupe_leader PUBLIC troupe_leader_core troupe_runtime CAF::core)
