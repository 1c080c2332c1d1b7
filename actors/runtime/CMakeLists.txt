# Go's words for errors, files of text, URLs, the metrics, and time, randomness, names and processes, each without CAF;
# what every actor may include.
add_library(troupe_go_words STATIC go_words.cpp)
target_include_directories(troupe_go_words PUBLIC ${CMAKE_SOURCE_DIR})
target_include_directories(troupe_go_words SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})
target_link_libraries(troupe_go_words PRIVATE fmt::fmt OpenSSL::Crypto troupe_warnings)

add_library(troupe_text_file STATIC text_file.cpp)
target_include_directories(troupe_text_file SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})
target_link_libraries(troupe_text_file PUBLIC troupe_messages PRIVATE fmt::fmt troupe_warnings)

add_library(troupe_url STATIC target_url.cpp http_text.cpp)
target_include_directories(troupe_url PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_url PRIVATE fmt::fmt troupe_warnings)

add_library(troupe_metrics STATIC metrics.cpp)
target_include_directories(troupe_metrics PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_metrics PRIVATE troupe_warnings)

add_library(troupe_outside STATIC outside.cpp name_lookup.cpp exit_descriptor.cpp nameless_file.cpp open_files.cpp process_memory.cpp)
target_include_directories(troupe_outside PUBLIC ${CMAKE_SOURCE_DIR})
target_include_directories(troupe_outside SYSTEM PUBLIC ${Boost_INCLUDE_DIRS})
target_link_libraries(troupe_outside PUBLIC Threads::Threads PRIVATE troupe_warnings)

add_library(troupe_log STATIC log.cpp elapsed_clock.cpp)
target_include_directories(troupe_log PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_log PUBLIC fmt::fmt PRIVATE spdlog::spdlog troupe_warnings)

add_library(troupe_authorize STATIC authorize.cpp change_listeners.cpp node_certificate.cpp)
target_link_libraries(troupe_authorize PUBLIC troupe_acl PRIVATE troupe_url troupe_warnings)

troupe_library(troupe_runtime EXCLUDE
  "/(allocator|authorize|change_listeners|elapsed_clock|exit_descriptor|go_words|http_text|log|metrics|name_lookup|nameless_file|node_certificate|open_files|outside|process_memory|target_url|text_file)[.]cpp$")
target_link_libraries(troupe_runtime
  PUBLIC troupe_messages troupe_authorize troupe_log troupe_metrics troupe_outside CAF::core spdlog::spdlog
  PRIVATE ZLIB::ZLIB)

# In place of the C library's: blocks go from thread to thread here, which it is slow at. Sanitizers bring their own.
add_library(troupe_allocator INTERFACE)
if(NOT SANITIZE)
  find_package(mimalloc REQUIRED)
  target_sources(troupe_allocator INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/allocator.cpp)
  target_link_libraries(troupe_allocator INTERFACE mimalloc)
endif()
