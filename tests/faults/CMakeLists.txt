# The judge of histories, with the simulation's checker, which knows nothing of the world around it.
troupe_library(troupe_history SOURCES history.cpp ${CMAKE_SOURCE_DIR}/tests/simulation/linearizability.cpp)
target_link_libraries(troupe_history PUBLIC troupe_messages fmt::fmt)

troupe_program(check_history check_history.cpp LINK troupe_history)

# Preloaded into an agent: a slow disk, a wrong clock (cluster.py), failing library calls, more cores, and timers beside libfaketime.
foreach(name slow_disk shifted_clock faulty_calls many_cores true_timers)
  add_library(${name} MODULE ${name}.cpp)
  set_target_properties(${name} PROPERTIES PREFIX "")
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE troupe_warnings)
endforeach()

troupe_test(history FOLDERS faults LINK troupe_history)
