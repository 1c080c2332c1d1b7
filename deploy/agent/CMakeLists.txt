troupe_library(troupe_agent RECURSE EXCLUDE "/main\\.cpp$")
target_link_libraries(troupe_agent PUBLIC troupe_gateway)

add_executable(troupe main.cpp)
target_link_libraries(troupe PRIVATE troupe_warnings troupe_allocator troupe_agent)
