# What decides and what is asked, without actors; then the actors, which live on io_threads.
troupe_library(troupe_reads_core EXCLUDE "(_actor[a-z_]*|_loop[^/]*|_timer)\\.cpp$")
target_link_libraries(troupe_reads_core
  PUBLIC troupe_storage troupe_auth troupe_authorize troupe_filter troupe_query PRIVATE troupe_certificates troupe_url)

troupe_library(troupe_reads EXCLUDE "(waiting_callers|watch_registry|recent_changes|read_gate|_queries|query_execution|visible|login|enrollment|identity)\\.cpp$")
target_link_libraries(troupe_reads PUBLIC troupe_reads_core troupe_router_core troupe_runtime CAF::core)
