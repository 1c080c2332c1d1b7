# What several test programs share. Paths are in a header, and in no compiler flag, so that ccache
# misses only the files that use them in another checkout.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/tests/paths.hpp CONTENT [[
#pragma once
#define TROUPE_SOURCE_DIR "@CMAKE_SOURCE_DIR@"
#define ENVOY_SUBSET "@CMAKE_BINARY_DIR@/tests/envoy_subset.pb"
#define LINK_NODE "@CMAKE_BINARY_DIR@/tests/link_node"
]] @ONLY)
troupe_library(troupe_test_support EXCLUDE "/test_main\.cpp$")
target_link_libraries(troupe_test_support PUBLIC GTest::gtest)

troupe_library(troupe_test_main SOURCES test_main.cpp)
target_link_libraries(troupe_test_main PRIVATE troupe_test_options)
