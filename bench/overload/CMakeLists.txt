troupe_program(bench_overload main.cpp open_load.cpp LINK troupe_load)
set_target_properties(bench_overload PROPERTIES OUTPUT_NAME overload)
