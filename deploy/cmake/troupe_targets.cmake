# How this project's libraries, tests and tools are made.
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/deploy/cmake/cached_compiler)
endif()
find_program(LLD ld.lld)
if(LLD)
  add_link_options(-fuse-ld=lld)
endif()

# Debian's hardening: what dpkg-buildflags gives with hardening=+all. PIE is the compiler's default.
add_compile_options(-fstack-protector-strong -Wformat -Werror=format-security)
add_compile_definitions($<$<NOT:$<CONFIG:Debug>>:_FORTIFY_SOURCE=2>)
add_link_options(-Wl,-z,relro -Wl,-z,now)

# Asio and Beast are compiled once, by asio.cpp, and not in each file.
add_compile_definitions(FMT_SHARED BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION)

# CAF and Boost are other people's headers: their warnings are not ours.
add_library(troupe_warnings INTERFACE)
target_compile_options(troupe_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Werror)

# -Og reads better in a report and compiles faster. What a sanitizer inserts makes GCC 12 see ways
# around an initialisation, and a coroutine frame freed by another allocator than its own: these two
# warnings are the plain build's to give. Fortified functions would hide accesses from it.
set(sanitizer_options -fno-omit-frame-pointer -g1 -Og -fno-inline-small-functions -U_FORTIFY_SOURCE
  -Wno-maybe-uninitialized -Wno-mismatched-new-delete)
if(SANITIZE)
  add_compile_options(-fsanitize=${SANITIZE} ${sanitizer_options})
  add_link_options(-fsanitize=${SANITIZE})
  add_compile_definitions(TROUPE_SANITIZE)
  if(SANITIZE MATCHES "thread")
    # Protobuf's headers lay map fields out differently under it than Debian's library was built.
    # Asio's fences are not understood by it, and not needed: its locks are.
    add_compile_options(-U__SANITIZE_THREAD__ -Wno-tsan)
  endif()
endif()

# A library of SOURCES, or of every .cpp in the caller's folder (RECURSE: and below it) that is neither
# in the library WITHOUT nor matches EXCLUDE. Includes are written from the repository's root.
function(troupe_library name)
  cmake_parse_arguments(arg "RECURSE" "WITHOUT" "EXCLUDE;SOURCES" ${ARGN})
  if(arg_SOURCES)
    set(sources ${arg_SOURCES})
  elseif(arg_RECURSE)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  else()
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  endif()
  foreach(pattern ${arg_EXCLUDE})
    list(FILTER sources EXCLUDE REGEX ${pattern})
  endforeach()
  if(arg_WITHOUT)
    get_target_property(others ${arg_WITHOUT} SOURCES)
    list(REMOVE_ITEM sources ${others})
  endif()
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE troupe_warnings)
endfunction()

# NAME_sanitized: the same library under ASan and UBSan, built only for the tests that link it. Their
# own code is not instrumented.
add_library(troupe_sanitizers INTERFACE)
if(NOT SANITIZE)
  target_compile_options(troupe_sanitizers INTERFACE
    -fsanitize=address,undefined -fno-sanitize-recover=all ${sanitizer_options})
  target_link_options(troupe_sanitizers INTERFACE -fsanitize=address,undefined)
endif()
function(troupe_sanitized name)
  if(SANITIZE)
    add_library(${name}_sanitized ALIAS ${name})
    return()
  endif()
  get_target_property(sources ${name} SOURCES)
  get_target_property(libraries ${name} LINK_LIBRARIES)
  list(REMOVE_ITEM libraries troupe_warnings)
  list(TRANSFORM libraries REPLACE "^troupe_messages$" troupe_messages_sanitized)
  troupe_library(${name}_sanitized SOURCES ${sources})
  set_target_properties(${name}_sanitized PROPERTIES EXCLUDE_FROM_ALL ON)
  target_link_libraries(${name}_sanitized PUBLIC ${libraries} PRIVATE troupe_sanitizers)
endfunction()

# A test program of every *_test.cpp in FOLDER (default: the caller's; RECURSE: and below it). EACH: its
# tests take long, so each is a process of its own and they run side by side.
include(GoogleTest)
function(troupe_test name)
  cmake_parse_arguments(arg "EACH;RECURSE" "FOLDER" "LINK;ARGUMENTS" ${ARGN})
  if(arg_RECURSE)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${arg_FOLDER}/*_test.cpp)
  else()
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${arg_FOLDER}/*_test.cpp)
  endif()
  add_executable(${name} ${sources})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE troupe_warnings ${arg_LINK} GTest::gtest_main GTest::gmock)
  # A quarter of the time to compile them; what they test is optimised.
  target_compile_options(${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
  if(arg_EACH)
    # The long ones first, lest one of them is alone at the end.
    gtest_discover_tests(${name} PROPERTIES COST 1000)
  else()
    add_test(NAME ${name} COMMAND ${name} ${arg_ARGUMENTS})
  endif()
endfunction()

# Tools: format rewrites, format-check only tells; tidy looks at every file, tidy-changed at those that
# the last commit and the work tree changed.
foreach(mode format format-check)
  set(how "-i")
  if(mode STREQUAL "format-check")
    set(how "--dry-run -Werror")
  endif()
  add_custom_target(${mode}
    COMMAND sh -c "git ls-files -co --exclude-standard '*.cpp' '*.hpp' | xargs clang-format ${how}"
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} COMMAND_EXPAND_LISTS VERBATIM)
endforeach()
add_custom_target(tidy
  COMMAND ${CMAKE_SOURCE_DIR}/tests/tidy/clang_tidy ${CMAKE_BINARY_DIR} --all
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} USES_TERMINAL)
add_custom_target(tidy-changed
  COMMAND ${CMAKE_SOURCE_DIR}/tests/tidy/clang_tidy ${CMAKE_BINARY_DIR}
  WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} USES_TERMINAL)
