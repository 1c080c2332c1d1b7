# The corpus is replayed as a test by the usual compiler. The fuzzer itself needs clang and is built on
# demand: ninja dns_fuzzer, then dns_fuzz FOLDER_FOR_WHAT_IT_FINDS tests/fuzz/dns/corpus
add_executable(dns_fuzz_replay ../replay.cpp fuzz_input.cpp)
target_include_directories(dns_fuzz_replay PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(dns_fuzz_replay PRIVATE troupe_warnings troupe_test_helpers troupe_protocols)
add_test(NAME dns_fuzz_replay COMMAND dns_fuzz_replay ${CMAKE_CURRENT_SOURCE_DIR}/corpus)

find_program(FUZZ_CXX NAMES clang++ clang++-14)
if(FUZZ_CXX)
  set(dns ${CMAKE_SOURCE_DIR}/gateway/dns)
  set(fuzz_sources ${CMAKE_CURRENT_SOURCE_DIR}/../libfuzzer_main.cpp
    ${CMAKE_CURRENT_SOURCE_DIR}/fuzz_input.cpp ${CMAKE_SOURCE_DIR}/tests/gateway/dns/zone.cpp
    ${dns}/answer.cpp ${dns}/asked_name.cpp ${dns}/endpoint.cpp ${dns}/findings.cpp ${dns}/names.cpp
    ${dns}/packet_writer.cpp ${dns}/question.cpp ${dns}/reply.cpp ${dns}/settings.cpp
    ${dns}/wire_message.cpp)
  add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/dns_fuzz
    COMMAND ${FUZZ_CXX} -std=c++20 -O1 -g -fsanitize=fuzzer,address,undefined
      -fno-sanitize-recover=all -I${CMAKE_SOURCE_DIR} -isystem ${CMAKE_BINARY_DIR} ${fuzz_sources}
      -o dns_fuzz $<TARGET_FILE:troupe_messages> $<TARGET_FILE:troupe_proto> -lprotobuf -lldns -lfmt
    DEPENDS ${fuzz_sources} troupe_messages troupe_proto VERBATIM)
  add_custom_target(dns_fuzzer DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/dns_fuzz)
endif()
