# How this project's libraries, tests and tools are made.
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_SOURCE_DIR}/deploy/cmake/cached_compiler)
endif()
find_program(LLD ld.lld)
# lld cannot do GCC's link-time optimization, and a cross compiler does not find it.
if(LLD AND NOT CMAKE_BUILD_TYPE STREQUAL Optimized AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=lld)
endif()

# Debian's hardening: what dpkg-buildflags gives with hardening=+all. PIE is the compiler's default.
add_compile_options(-fstack-protector-strong -Wformat -Werror=format-security)
add_compile_definitions($<$<NOT:$<CONFIG:Debug>>:_FORTIFY_SOURCE=2>)
add_link_options(-Wl,-z,relro -Wl,-z,now)
# An index out of range or an empty optional aborts, instead of reading other memory.
add_compile_definitions(_GLIBCXX_ASSERTIONS)

# Asio and Beast are compiled once, by asio.cpp, and not in each file.
add_compile_definitions(FMT_SHARED BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION)

# CAF and Boost are other people's headers: their warnings are not ours.
add_library(troupe_warnings INTERFACE)
target_compile_options(troupe_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion $<$<BOOL:${TROUPE_WERROR}>:-Werror>)

# -Og reads better in a report and compiles faster. What a sanitizer inserts makes GCC 12 see ways
# around an initialisation, and a coroutine frame freed by another allocator than its own: these two
# warnings are the plain build's to give. Fortified functions would hide accesses from it.
set(sanitizer_options -fno-omit-frame-pointer -g1 -Og -U_FORTIFY_SOURCE)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  list(APPEND sanitizer_options -fno-inline-small-functions -Wno-maybe-uninitialized -Wno-mismatched-new-delete)
endif()
if(SANITIZE)
  add_compile_options(-fsanitize=${SANITIZE} ${sanitizer_options})
  add_link_options(-fsanitize=${SANITIZE})
  add_compile_definitions(TROUPE_SANITIZE)
  if(SANITIZE MATCHES "undefined")
    # These instrument every member access, and dominate the build time. ASan reports most of the
    # same faults, and the sanitized libraries and the fuzzers keep them.
    add_compile_options(-fno-sanitize=null,alignment,pointer-overflow,object-size,vptr)
  endif()
  if(SANITIZE MATCHES "thread")
    # Protobuf's headers lay map fields out differently under it than Debian's library was built.
    # Asio's fences are not understood by it, and not needed: its locks are.
    add_compile_options(-U__SANITIZE_THREAD__ $<$<CXX_COMPILER_ID:GNU>:-Wno-tsan>)
  endif()
endif()

# Includes are written from the repository's root.
include_directories(${CMAKE_SOURCE_DIR})

# Gives a target our warnings, unity groups and precompiled headers.
function(troupe_target name)
  target_link_libraries(${name} PRIVATE troupe_warnings troupe_proto_headers)
  set_property(GLOBAL APPEND PROPERTY troupe_targets ${name})
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(TROUPE_COVERAGE AND NOT folder MATCHES "^(tests|bench)")
    target_compile_options(${name} PRIVATE --coverage -fprofile-update=atomic -fprofile-exclude-files=^/usr/)
    target_link_options(${name} PUBLIC --coverage)
  endif()
endfunction()

function(troupe_program name)
  cmake_parse_arguments(arg "" "" "LINK" ${ARGN})
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  troupe_target(${name})
  target_link_libraries(${name} PRIVATE ${arg_LINK})
endfunction()

# A library of SOURCES, or of every .cpp in the caller's folder (RECURSE: and below it) that is neither
# in the libraries WITHOUT nor matches EXCLUDE.
function(troupe_library name)
  cmake_parse_arguments(arg "RECURSE" "" "EXCLUDE;SOURCES;WITHOUT" ${ARGN})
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
  foreach(library ${arg_WITHOUT})
    get_target_property(others ${library} SOURCES)
    list(REMOVE_ITEM sources ${others})
  endforeach()
  add_library(${name} STATIC ${sources})
  troupe_target(${name})
endfunction()

# NAME_sanitized: the same library under ASan and UBSan, built only for the tests that link it. Their
# own code is not instrumented.
add_library(troupe_sanitizers INTERFACE)
if(NOT SANITIZE)
  target_compile_options(troupe_sanitizers INTERFACE
    -fsanitize=address,undefined -fno-sanitize-recover=all ${sanitizer_options})
  target_link_options(troupe_sanitizers INTERFACE -fsanitize=address,undefined)
endif()
function(troupe_prefer_sanitized result)
  set(libraries)
  foreach(library ${ARGN})
    if(TARGET ${library}_sanitized)
      string(APPEND library _sanitized)
    endif()
    list(APPEND libraries ${library})
  endforeach()
  set(${result} ${libraries} PARENT_SCOPE)
endfunction()
function(troupe_sanitized name)
  if(NOT TROUPE_TESTS)
    return()
  elseif(SANITIZE)
    add_library(${name}_sanitized ALIAS ${name})
    return()
  endif()
  get_target_property(sources ${name} SOURCES)
  get_target_property(libraries ${name} LINK_LIBRARIES)
  list(REMOVE_ITEM libraries troupe_warnings)
  troupe_prefer_sanitized(libraries ${libraries})
  troupe_library(${name}_sanitized SOURCES ${sources})
  set_target_properties(${name}_sanitized PROPERTIES EXCLUDE_FROM_ALL ON)
  target_link_libraries(${name}_sanitized PUBLIC ${libraries} PRIVATE troupe_sanitizers)
endfunction()
