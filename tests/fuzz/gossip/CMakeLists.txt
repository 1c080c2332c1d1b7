# The corpus is replayed as a test by the usual compiler. The fuzzer itself needs clang and is built on
# demand: ninja gossip_fuzzer, then gossip_fuzz FOLDER_FOR_WHAT_IT_FINDS tests/fuzz/gossip/corpus
add_executable(gossip_fuzz_replay ../replay.cpp fuzz_input.cpp)
target_include_directories(gossip_fuzz_replay PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(gossip_fuzz_replay PRIVATE troupe_warnings troupe_protocols)
add_test(NAME gossip_fuzz_replay
  COMMAND gossip_fuzz_replay ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

find_program(FUZZ_CXX NAMES clang++ clang++-14)
if(FUZZ_CXX)
  file(GLOB wire_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/actors/gossip/wire/*.cpp)
  set(fuzz_sources ${CMAKE_CURRENT_SOURCE_DIR}/../libfuzzer_main.cpp
    ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_input.cpp ${wire_sources}
    ${CMAKE_SOURCE_DIR}/actors/gossip/endpoint.cpp ${CMAKE_SOURCE_DIR}/messages/base64.cpp)
  add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/gossip_fuzz
    COMMAND ${FUZZ_CXX} -std=c++20 -O1 -g -fsanitize=fuzzer,address,undefined
      -fno-sanitize-recover=all -I${CMAKE_SOURCE_DIR} ${fuzz_sources} -o gossip_fuzz
      -lcrypto -lz -lfmt
    DEPENDS ${fuzz_sources} VERBATIM)
  add_custom_target(gossip_fuzzer DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/gossip_fuzz)
endif()
