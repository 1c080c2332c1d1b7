# Two programs for each target; see README.md. Paths are patterns, relative to the repository root.
#   LINK        libraries; NAME_fuzz_replay takes the sanitized variant where there is one
#   SOURCES     compiled into both programs, so that they are sanitized although their library is not
#   INSTRUMENT  compiled only into NAME_fuzzer, for coverage feedback
function(troupe_fuzz name)
  cmake_parse_arguments(arg "" "" "LINK;SOURCES;INSTRUMENT" ${ARGN})
  list(APPEND arg_SOURCES tests/fuzz/fatal_exceptions.cpp tests/fuzz/${name}/*.cpp)
  foreach(kind SOURCES INSTRUMENT)
    foreach(pattern ${arg_${kind}})
      file(GLOB matched CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/${pattern})
      if(NOT matched)
        message(FATAL_ERROR "fuzz target ${name}: no file matches ${pattern}")
      endif()
      list(APPEND files_${kind} ${matched})
    endforeach()
  endforeach()

  troupe_prefer_sanitized(sanitized ${arg_LINK})
  troupe_program(${name}_fuzz_replay replay.cpp ${files_SOURCES} LINK troupe_sanitizers ${sanitized})
  add_test(NAME ${name}_fuzz_replay COMMAND ${name}_fuzz_replay ${CMAKE_CURRENT_SOURCE_DIR}/${name}/corpus)
  set_tests_properties(${name}_fuzz_replay PROPERTIES LABELS sanitized)
  add_dependencies(sanitized_tests ${name}_fuzz_replay)

  add_executable(${name}_fuzzer EXCLUDE_FROM_ALL libfuzzer_main.cpp ${files_INSTRUMENT} ${files_SOURCES})
  target_link_libraries(${name}_fuzzer PRIVATE ${arg_LINK})
  set_target_properties(${name}_fuzzer PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 EXPORT_COMPILE_COMMANDS OFF
    CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_SOURCE_DIR}/clang CXX_LINKER_LAUNCHER ${CMAKE_CURRENT_SOURCE_DIR}/clang)
endfunction()

# A library's unity object may define an instrumented function again; the first definition wins.
add_link_options(LINKER:--allow-multiple-definition)

troupe_fuzz(archive LINK troupe_storage
  INSTRUMENT storage/archive/archive_reader.cpp storage/archive/packed_file.cpp storage/archive/table_rows.cpp storage/archive/tar_*.cpp)

set(snapshots actors/cluster/snapshots)
troupe_fuzz(cloud LINK troupe_messages troupe_agent
  SOURCES ${snapshots}/aws_*.cpp ${snapshots}/s3_bucket.cpp deploy/agent/cloud_join/*.cpp
  INSTRUMENT actors/net/http_client/retries.cpp actors/system/target_url.cpp messages/go_compat/go_time.cpp)

troupe_fuzz(consul_rpc LINK troupe_protocols troupe_messages
  INSTRUMENT actors/rpc/consul/wire/*.cpp messages/msgpack/*.cpp)

troupe_fuzz(consul_snapshot LINK troupe_storage
  INSTRUMENT messages/msgpack/*.cpp storage/consul_snapshot/*.cpp)

troupe_fuzz(credentials LINK troupe_messages troupe_config_text troupe_gateway
  SOURCES actors/mesh/mesh_proxy/retry_hint_core.cpp actors/net/client_hello_core.cpp actors/peering/identity.cpp
    actors/authorization/spiffe_id.cpp gateway/grpc/services/csr.cpp
  INSTRUMENT messages/ca/join_token.cpp messages/jwt/*.cpp messages/text/base64.cpp)

troupe_fuzz(dns LINK troupe_protocols
  SOURCES tests/gateway/dns/zone.cpp
  INSTRUMENT gateway/dns/answer.cpp gateway/dns/asked_name.cpp gateway/dns/endpoint.cpp gateway/dns/findings.cpp
    gateway/dns/names.cpp gateway/dns/packet_writer.cpp gateway/dns/question.cpp gateway/dns/reply.cpp
    gateway/dns/settings.cpp gateway/dns/wire_message.cpp)

troupe_fuzz(filter LINK troupe_messages
  INSTRUMENT messages/field_reader.cpp messages/filter/*.cpp)

troupe_fuzz(gossip LINK troupe_protocols
  INSTRUMENT actors/gossip_member/endpoint.cpp actors/gossip_member/wire/*.cpp messages/text/base64.cpp)

troupe_fuzz(grpc LINK troupe_messages troupe_gateway
  SOURCES gateway/grpc/http2_session.cpp gateway/grpc/server_call.cpp gateway/grpc/wire.cpp gateway/http2/server_session.cpp
    gateway/xds/ads/discovery_messages.cpp gateway/xds/ads/stream_core*.cpp)

troupe_fuzz(hcl LINK troupe_messages
  INSTRUMENT messages/acl/rule_parser.cpp messages/acl/rules.cpp messages/go_compat/*.cpp messages/hcl/*.cpp messages/text/utf8.cpp)

set(probes actors/health_prober/probes)
troupe_fuzz(http LINK troupe_messages troupe_gateway
  SOURCES ${probes}/*_call.cpp ${probes}/response_body.cpp actors/net/http_client/proxy_rules.cpp
    actors/system/http_text.cpp actors/system/target_url.cpp gateway/http/read_options.cpp
    gateway/http/server/gzip.cpp gateway/http/server/request_parser.cpp gateway/http/url.cpp)

troupe_fuzz(json LINK troupe_messages
  INSTRUMENT messages/go_compat/*.cpp messages/hcl/json_parser.cpp messages/json/*.cpp messages/text/base64.cpp messages/text/utf8.cpp)

set(sync actors/peering/sync)
troupe_fuzz(peering LINK troupe_messages troupe_actors
  SOURCES actors/peering/admission_core.cpp actors/peering/frame_connection.cpp
    ${sync}/comparison_core.cpp ${sync}/export_*.cpp ${sync}/import_*.cpp ${sync}/item_key.cpp
  INSTRUMENT deploy/cmake/asio.cpp)  # Clang and GCC mangle one of its names differently

troupe_fuzz(raft_log LINK troupe_storage
  INSTRUMENT storage/log/end_mark.cpp storage/log/log_content.cpp storage/log/log_re*.cpp storage/log/raft_log*.cpp
    storage/log/segment_format.cpp)

troupe_fuzz(rpc_frame LINK troupe_messages troupe_actors
  SOURCES actors/net/byte_stream.cpp actors/rpc/transport/frame_channel.cpp actors/rpc/transport/greeting.cpp
    actors/rpc/results/list_delta.cpp
  INSTRUMENT actors/rpc/results/received_list.cpp)

troupe_fuzz(sockets LINK troupe_messages troupe_gateway
  SOURCES ${probes}/socks5.cpp gateway/http/server/http2_*.cpp gateway/http/server/server_exchange.cpp gateway/http2/*.cpp
  INSTRUMENT deploy/cmake/asio.cpp)

troupe_fuzz(text LINK troupe_protocols troupe_messages troupe_config_text troupe_agent
  SOURCES deploy/agent/config/address_template/*.cpp gateway/http/page_template.cpp gateway/xds/bootstrap/bootstrap_template.cpp
  INSTRUMENT actors/gossip_member/serf/member_snapshot.cpp messages/auth/variables.cpp messages/extensions/lua_syntax.cpp
    messages/go_compat/go_template*.cpp messages/mesh/envoy_format.cpp messages/network/ip_network.cpp
    messages/prepared_query/interpolation.cpp)
