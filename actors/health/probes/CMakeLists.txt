# What a run of a check does to the world, on Asio alone.
find_package(Threads REQUIRED)
add_library(troupe_child_process STATIC child_process.cpp)
target_link_libraries(troupe_child_process PUBLIC troupe_messages PRIVATE troupe_outside fmt::fmt troupe_warnings)

troupe_library(troupe_health EXCLUDE "/child_process\\.cpp$")
target_include_directories(troupe_health SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})
target_link_libraries(troupe_health
  PUBLIC troupe_health_core troupe_child_process troupe_outside troupe_url
  PRIVATE OpenSSL::SSL OpenSSL::Crypto nghttp2::nghttp2 ZLIB::ZLIB fmt::fmt troupe_go_words troupe_jwt troupe_net Threads::Threads)
# GCC 12 takes the allocator of Asio's coroutine frames, once it is inlined, for another one's.
target_compile_options(troupe_health PRIVATE -Wno-mismatched-new-delete)
