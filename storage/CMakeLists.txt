# The Raft log in files of its own; on LMDB the replicated state and its snapshots. No CAF, no threads.
troupe_library(troupe_storage RECURSE)
target_link_libraries(troupe_storage PUBLIC troupe_messages LMDB::lmdb ZLIB::ZLIB)
troupe_sanitized(troupe_storage)
