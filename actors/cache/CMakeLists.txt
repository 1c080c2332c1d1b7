# The decisions, without actors; then the actor, which lives on an io_thread.
troupe_library(troupe_cache_core EXCLUDE "_actor\\.cpp$")
target_link_libraries(troupe_cache_core PUBLIC troupe_messages)

troupe_library(troupe_cache EXCLUDE "(_core|request_key)\\.cpp$")
target_link_libraries(troupe_cache PUBLIC troupe_cache_core troupe_access troupe_reads_core troupe_runtime CAF::core)
