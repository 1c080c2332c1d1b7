cmake_minimum_required(VERSION 3.25)
project(troupe VERSION 0.10.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/deploy/cmake)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
# A quarter less time to compile than -O2, and no slower: see bench/one_server. GCC collects its garbage
# less often than it would.
set(CMAKE_CXX_FLAGS_RELEASE
    "-O1 -finline-small-functions -findirect-inlining --param ggc-min-heapsize=1000000")

set(SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
include(troupe_targets)
include(precompiled)

find_package(Protobuf REQUIRED)
find_package(Boost 1.81 REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(re2 REQUIRED)
find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
find_package(GTest REQUIRED)
find_package(benchmark REQUIRED)
find_package(CAF 0.17 REQUIRED COMPONENTS core)
find_package(LMDB REQUIRED)
find_package(nghttp2 REQUIRED)

add_library(troupe_asio STATIC deploy/cmake/asio.cpp)
target_link_libraries(troupe_asio PUBLIC Boost::headers OpenSSL::SSL)
link_libraries(troupe_asio)

enable_testing()
foreach(folder messages storage actors gateway deploy tests bench)
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
troupe_precompile()
