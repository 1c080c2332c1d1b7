# Two programs for each target; see README.md. Paths are relative to the repository root.
#   LINK        libraries of NAME_fuzz_replay, the test that replays the corpus
#   SOURCES     compiled into both programs
#   INSTRUMENT  library sources that NAME_fuzzer compiles again, with coverage instrumentation
find_program(FUZZ_CXX NAMES clang++-14 clang++)

function(troupe_fuzz name)
  cmake_parse_arguments(arg "" "" "LINK;SOURCES;INSTRUMENT" ${ARGN})
  list(APPEND arg_SOURCES tests/fuzz/${name}/fuzz_input.cpp)
  list(TRANSFORM arg_SOURCES PREPEND ${CMAKE_SOURCE_DIR}/)
  list(TRANSFORM arg_INSTRUMENT PREPEND ${CMAKE_SOURCE_DIR}/)

  troupe_program(${name}_fuzz_replay ${CMAKE_SOURCE_DIR}/tests/fuzz/replay.cpp ${arg_SOURCES} LINK troupe_sanitizers ${arg_LINK})
  add_test(NAME ${name}_fuzz_replay
    COMMAND ${name}_fuzz_replay ${CMAKE_SOURCE_DIR}/tests/fuzz/${name}/corpus)
  set_tests_properties(${name}_fuzz_replay PROPERTIES LABELS sanitized)
  add_dependencies(sanitized_tests ${name}_fuzz_replay)

  if(NOT FUZZ_CXX)
    return()
  endif()
  set(libraries protocols swim storage messages config_text proto config_proto asio)
  list(TRANSFORM libraries PREPEND troupe_)
  list(TRANSFORM libraries REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE archives)
  # A library's unity object may define an instrumented function again; the first definition wins.
  add_custom_target(${name}_fuzzer
    COMMAND ${FUZZ_CXX} -std=c++20 -O1 -g -fsanitize=fuzzer,address,undefined
      -fno-sanitize-recover=all -DFMT_SHARED -DBOOST_ASIO_SEPARATE_COMPILATION
      -I${CMAKE_SOURCE_DIR} -isystem ${CMAKE_BINARY_DIR} -o ${name}_fuzz
      ${CMAKE_SOURCE_DIR}/tests/fuzz/libfuzzer_main.cpp ${arg_SOURCES} ${arg_INSTRUMENT}
      -Wl,--allow-multiple-definition
      ${archives}
      -lprotobuf -lre2 -lldns -llmdb -ljose -ljansson -lssl -lcrypto -lz -lfmt
    VERBATIM)
  add_dependencies(${name}_fuzzer ${libraries})
endfunction()

troupe_fuzz(archive
  LINK troupe_storage_sanitized
  INSTRUMENT
    storage/archive/archive_reader.cpp
    storage/archive/packed_file.cpp
    storage/archive/table_rows.cpp
    storage/archive/tar_header.cpp)

troupe_fuzz(dns
  LINK troupe_protocols_sanitized
  SOURCES
    tests/gateway/dns/zone.cpp
  INSTRUMENT
    gateway/dns/answer.cpp
    gateway/dns/asked_name.cpp
    gateway/dns/endpoint.cpp
    gateway/dns/findings.cpp
    gateway/dns/names.cpp
    gateway/dns/packet_writer.cpp
    gateway/dns/question.cpp
    gateway/dns/reply.cpp
    gateway/dns/settings.cpp
    gateway/dns/wire_message.cpp)

troupe_fuzz(filter
  LINK troupe_messages_sanitized
  INSTRUMENT
    messages/filter/bind.cpp
    messages/filter/expression.cpp
    messages/filter/go_regexp.cpp
    messages/filter/go_text.cpp
    messages/filter/parser.cpp
    messages/filter/scanner.cpp
    messages/field_reader.cpp)

troupe_fuzz(gossip
  LINK troupe_protocols_sanitized
  INSTRUMENT
    actors/gossip_member/endpoint.cpp
    actors/gossip_member/wire/aes_gcm.cpp
    actors/gossip_member/wire/compressed.cpp
    actors/gossip_member/wire/consul_event.cpp
    actors/gossip_member/wire/coordinate_payload.cpp
    actors/gossip_member/wire/frame_settings.cpp
    actors/gossip_member/wire/keyring.cpp
    actors/gossip_member/wire/lzw.cpp
    actors/gossip_member/wire/msgpack_reader.cpp
    actors/gossip_member/wire/packet_reader.cpp
    actors/gossip_member/wire/packet_writer.cpp
    actors/gossip_member/wire/push_pull.cpp
    actors/gossip_member/wire/serf_messages.cpp
    actors/gossip_member/wire/serf_messages_encode.cpp
    actors/gossip_member/wire/serf_state.cpp
    actors/gossip_member/wire/stream_frame.cpp
    actors/gossip_member/wire/swim_messages.cpp
    actors/gossip_member/wire/swim_messages_encode.cpp
    actors/gossip_member/wire/tags.cpp
    messages/text/base64.cpp)

troupe_fuzz(hcl
  LINK troupe_messages_sanitized
  INSTRUMENT
    messages/acl/rule_parser.cpp
    messages/acl/rules.cpp
    messages/go_compat/go_duration.cpp
    messages/go_compat/go_quote.cpp
    messages/go_compat/go_time.cpp
    messages/hcl/config_text.cpp
    messages/hcl/fill.cpp
    messages/hcl/hcl_parser.cpp
    messages/hcl/hcl_scanner.cpp
    messages/hcl/json_parser.cpp
    messages/text/utf8.cpp)

troupe_fuzz(json
  LINK troupe_messages_sanitized
  INSTRUMENT
    messages/text/base64.cpp
    messages/go_compat/go_duration.cpp
    messages/go_compat/go_quote.cpp
    messages/go_compat/go_time.cpp
    messages/hcl/json_parser.cpp
    messages/json/json_codec.cpp
    messages/json/json_encoder.cpp
    messages/json/json_plan.cpp
    messages/json/json_reader.cpp
    messages/json/json_scanner.cpp
    messages/json/json_text.cpp
    messages/json/json_writer.cpp
    messages/text/utf8.cpp)

troupe_fuzz(rpc_frame
  LINK troupe_messages_sanitized troupe_asio
  SOURCES
    actors/rpc/transport/frame_channel.cpp
    actors/rpc/transport/greeting.cpp
    actors/net/byte_stream.cpp
    actors/net/client_counts.cpp
    actors/net/connected_socket.cpp)
