# What to write is decided by pure code; the actors are on top.
troupe_library(troupe_replication_core EXCLUDE "_actor\\.cpp$")
target_link_libraries(troupe_replication_core PUBLIC troupe_messages troupe_config_entries)

troupe_library(troupe_replication EXCLUDE "/(acl_inventory|copy_core|entry_copy)\\.cpp$")
target_link_libraries(troupe_replication PUBLIC troupe_replication_core troupe_runtime CAF::core)
