troupe_program(bench_fleet main.cpp server_link.cpp simulated_agent.cpp LINK troupe_load troupe_actors)
set_target_properties(bench_fleet PROPERTIES OUTPUT_NAME fleet)
