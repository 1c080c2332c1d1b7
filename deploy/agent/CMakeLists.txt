include(settings_struct)
troupe_settings_struct(messages/agent/config)
troupe_library(troupe_agent RECURSE EXCLUDE "/main\\.cpp$")
target_link_libraries(troupe_agent PUBLIC troupe_gateway)

troupe_program(troupe main.cpp LINK troupe_allocator troupe_interposers troupe_agent)
if(SANITIZE MATCHES "thread")
  # Where tests/runner/instrumented_caf puts its library.
  set_target_properties(troupe PROPERTIES BUILD_RPATH ${CMAKE_BINARY_DIR}/caf)
endif()
