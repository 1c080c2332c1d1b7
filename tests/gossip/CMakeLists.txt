# A member of a pool without a server around it, for the tests with serf's agents.
add_executable(gossip_node gossip_node.cpp)
target_include_directories(gossip_node PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(gossip_node PRIVATE troupe_warnings troupe_actors)
