troupe_library(troupe_request_simulation EXCLUDE "/simulate_requests\\.cpp$")
target_link_libraries(troupe_request_simulation PUBLIC troupe_actors)
troupe_program(simulate_requests simulate_requests.cpp LINK troupe_request_simulation)
