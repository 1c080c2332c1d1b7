# What travels. Depends on Protobuf and RE2 (the filter language's regular expressions) alone.
file(GLOB proto_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
set(generated)
foreach(proto ${proto_files})
  get_filename_component(name ${proto} NAME_WE)
  set(out ${CMAKE_BINARY_DIR}/messages/${name}.pb)
  add_custom_command(
    OUTPUT ${out}.cc ${out}.h
    COMMAND ${Protobuf_PROTOC_EXECUTABLE} --proto_path=${CMAKE_SOURCE_DIR}
            --cpp_out=${CMAKE_BINARY_DIR} --dependency_out=${out}.d ${proto}
    DEPENDS ${proto}
    DEPFILE ${out}.d
    COMMENT "protoc ${name}.proto")
  list(APPEND generated ${out}.cc)
endforeach()

add_library(troupe_proto STATIC ${generated})
target_include_directories(troupe_proto SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(troupe_proto PUBLIC protobuf::libprotobuf)
set_target_properties(troupe_proto PROPERTIES CXX_CLANG_TIDY "")
if(SANITIZE MATCHES "address")
  # Instrumented, protoc's code takes minutes to compile, and it is not ours to fix. The thread
  # sanitizer must see it all the same: a race may stand there that our code made.
  target_compile_options(troupe_proto PRIVATE -fno-sanitize=all)
endif()

troupe_library(troupe_messages)
target_link_libraries(troupe_messages PUBLIC troupe_proto re2::re2)

add_subdirectory(acl)
add_subdirectory(auth)
add_subdirectory(certificates)
add_subdirectory(config_entries)
add_subdirectory(filter)
add_subdirectory(hcl)
add_subdirectory(jwt)
add_subdirectory(query)
