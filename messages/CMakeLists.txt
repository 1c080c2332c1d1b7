file(GLOB_RECURSE proto_files CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} *.proto)
set(generated)
foreach(proto ${proto_files})
  string(REGEX REPLACE "proto$" "pb" out ${CMAKE_BINARY_DIR}/${proto})
  add_custom_command(
    OUTPUT ${out}.cc ${out}.h
    COMMAND ${Protobuf_PROTOC_EXECUTABLE} --proto_path=${CMAKE_SOURCE_DIR}
            --cpp_out=${CMAKE_BINARY_DIR} --dependency_out=${out}.d ${CMAKE_SOURCE_DIR}/${proto}
    DEPENDS ${CMAKE_SOURCE_DIR}/${proto}
    DEPFILE ${out}.d
    COMMENT "protoc ${proto}")
  get_filename_component(folder ${out} DIRECTORY)
  file(MAKE_DIRECTORY ${folder})
  list(APPEND generated ${out}.cc)
endforeach()

include(oneof_visitor)
troupe_oneof_visitor(messages/command kind)
troupe_oneof_visitor(messages/config_entry/config_entry definition)

add_library(troupe_proto STATIC ${generated})
target_include_directories(troupe_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(troupe_proto PUBLIC protobuf::libprotobuf)
if(SANITIZE MATCHES "address")
  # Instrumented, protoc's code takes minutes to compile, and it is not ours to fix. The thread
  # sanitizer must see it all the same: a race may stand there that our code made.
  target_compile_options(troupe_proto PRIVATE -fno-sanitize=all)
endif()

troupe_library(troupe_messages RECURSE)
target_link_libraries(troupe_messages PUBLIC troupe_proto fmt::fmt jose::jose OpenSSL::Crypto re2::re2)
troupe_sanitized(troupe_messages)
