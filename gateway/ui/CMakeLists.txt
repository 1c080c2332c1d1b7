set(page ${CMAKE_CURRENT_BINARY_DIR}/page.cpp)
file(GLOB_RECURSE files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/files/*)
add_custom_command(
  OUTPUT ${page}
  COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${CMAKE_CURRENT_SOURCE_DIR}/files -DFUNCTION=find_file -DOUT=${page}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${files} embed.cmake)
set(reference ${CMAKE_CURRENT_BINARY_DIR}/reference.cpp)
set(reference_folder ${CMAKE_SOURCE_DIR}/deploy/docs/reference)
add_custom_command(
  OUTPUT ${reference}
  COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${reference_folder} -DSUFFIX=.json -DFUNCTION=find_reference
          -DOUT=${reference} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${reference_folder}/openapi.json embed.cmake)
set(manual ${CMAKE_CURRENT_BINARY_DIR}/manual.cpp)
file(GLOB_RECURSE manual_pages CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/deploy/docs/*.md)
add_custom_command(
  OUTPUT ${manual}
  COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${CMAKE_SOURCE_DIR}/deploy/docs -DSUFFIX=.md -DFUNCTION=find_manual_page
          -DOUT=${manual} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${manual_pages} embed.cmake)
set(descriptors ${CMAKE_CURRENT_BINARY_DIR}/envoy_descriptors.cpp)
add_custom_command(
  OUTPUT ${descriptors}
  COMMAND ${CMAKE_COMMAND} -DDIRECTORY=${CMAKE_SOURCE_DIR}/messages/envoy -DSUFFIX=.pb.gz
          -DFUNCTION=find_descriptor_file -DHEADER=gateway/xds/resources/embedded_descriptors.hpp
          -DNAMESPACE=troupe::gateway::xds -DOUT=${descriptors} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${CMAKE_SOURCE_DIR}/messages/envoy/descriptors.pb.gz embed.cmake)
add_library(troupe_ui STATIC ${page} ${reference} ${manual} ${descriptors})
# Link-time optimization does not see symbols that assembler statements define.
target_compile_options(troupe_ui PRIVATE -fno-lto)
target_link_libraries(troupe_ui PRIVATE troupe_warnings)
