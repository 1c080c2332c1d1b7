# The gossip and Raft protocols are pure, so they are a library without CAF: simulations, fuzzers and
# sanitized tests need no more. The gateway adds the DNS protocol to it.
set(raft_core
  "/raft_peer/(raft_(core[a-z_]*|invariants|options)|cached_log|configuration_history|follower_progress|timeline_lines)\\.cpp$")
set(gossip_core "/gossip_member/(serf/[a-z_]+|exclusion/offer|gossip_pool[a-z_]*|pool_directory)\\.cpp$")
set(dns_io "/(dns_actor[a-z_]*|dns_server|list_findings|recursion|stale_fallback|tcp_connection|tcp_door|udp_door)\\.cpp$")
file(GLOB_RECURSE protocols CONFIGURE_DEPENDS *.cpp ${CMAKE_SOURCE_DIR}/gateway/dns/*.cpp)
list(FILTER protocols INCLUDE REGEX "${raft_core}|${gossip_core}|/rpc/consul/wire/|/cluster_view/history/|/rpc/results/cache_budget|/gateway/dns/")
list(FILTER protocols EXCLUDE REGEX "${dns_io}")

# The failure detector and its wire format: all that the gossip simulator needs of this folder.
file(GLOB swim CONFIGURE_DEPENDS
  gossip_member/endpoint.cpp gossip_member/packet_messages.cpp gossip_member/swim/*.cpp gossip_member/wire/*.cpp
  gossip_member/exclusion/*_core.cpp gossip_member/exclusion/observer_ring.cpp)
troupe_library(troupe_swim SOURCES ${swim})
target_link_libraries(troupe_swim PUBLIC troupe_config_text OpenSSL::Crypto ZLIB::ZLIB)
troupe_sanitized(troupe_swim)

find_library(LDNS_LIBRARY ldns REQUIRED)
troupe_library(troupe_protocols SOURCES ${protocols})
target_link_libraries(troupe_protocols PUBLIC troupe_swim troupe_messages troupe_asio ${LDNS_LIBRARY})
troupe_sanitized(troupe_protocols)

troupe_library(troupe_actors RECURSE WITHOUT troupe_config_text troupe_swim troupe_protocols EXCLUDE "/(allocator|interposers)\\.cpp$")
target_link_libraries(troupe_actors PUBLIC troupe_protocols troupe_storage
  CAF::core CURL::libcurl libbacktrace::libbacktrace nghttp2::nghttp2 OpenSSL::SSL pugixml::pugixml spdlog::spdlog Threads::Threads)
# GCC 12 takes the allocator of Asio's coroutine frames, once it is inlined, for another one's.
target_compile_options(troupe_actors PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)

# In place of the C library's: blocks go from thread to thread here, which it is slow at. Sanitizers bring their own.
add_library(troupe_allocator INTERFACE)
if(NOT SANITIZE)
  find_package(mimalloc REQUIRED)
  target_sources(troupe_allocator INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/system/allocator.cpp)
  target_link_libraries(troupe_allocator INTERFACE mimalloc)
endif()

# Without LTO, which has its own declaration of __cxa_throw.
add_library(troupe_interposers OBJECT system/crash/interposers.cpp)
target_link_libraries(troupe_interposers PRIVATE troupe_warnings troupe_proto_headers)
target_compile_options(troupe_interposers PRIVATE -fno-lto)
