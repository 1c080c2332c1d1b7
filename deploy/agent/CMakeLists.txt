add_subdirectory(address_template)

# What the agent is told at its start. Only agent_*.cpp: main and the node are made elsewhere.
file(GLOB agent_config_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/agent_*.cpp)
add_library(troupe_agent_config STATIC ${agent_config_sources})
target_include_directories(troupe_agent_config PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_agent_config
  PRIVATE troupe_warnings troupe_auth troupe_gossip_wire troupe_log troupe_net troupe_outside troupe_text_file
  PUBLIC troupe_hcl troupe_address_template troupe_watches_core)

# What speaks to no actor: a changed interface does not compile it again.
set(agent_tools address_program.cpp debug_commands.cpp debug_config.cpp development_directory.cpp enrollment.cpp
  log_file.cpp log_lines.cpp node_identity.cpp packed_folder.cpp secure_commands.cpp snapshot_commands.cpp
  snapshot_inspect.cpp snapshot_stores.cpp)
list(APPEND agent_tools data_dir_commands.cpp peers_file.cpp restart.cpp)
list(APPEND agent_tools bootstrap_marker.cpp enrolled_start.cpp local_ca.cpp secure_federate.cpp secure_files.cpp
  server_addresses.cpp)
add_library(troupe_agent_tools STATIC ${agent_tools})
target_link_libraries(troupe_agent_tools
  PRIVATE troupe_warnings troupe_agent_config troupe_cli troupe_storage spdlog::spdlog)

file(GLOB agent_sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
list(FILTER agent_sources EXCLUDE REGEX "^agent_")
list(REMOVE_ITEM agent_sources ${agent_tools})
add_executable(troupe ${agent_sources})
target_include_directories(troupe PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe PRIVATE troupe_warnings troupe_allocator troupe_agent_tools troupe_agent_config troupe_cli
  troupe_cache troupe_gateway_dns_actor troupe_gateway_http troupe_health_actor troupe_leader troupe_raft troupe_reads troupe_registry troupe_session
  troupe_router troupe_autopilot troupe_servers troupe_link troupe_self troupe_gossip troupe_events troupe_leaves troupe_pools troupe_coordinates troupe_watches troupe_wan troupe_replication troupe_expiry troupe_snapshots troupe_remote_exec troupe_access)
