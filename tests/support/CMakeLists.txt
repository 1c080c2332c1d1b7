# What several test programs share. Paths are in a header, and in no compiler flag, so that ccache
# misses only the files that use them in another checkout.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/tests/paths.hpp CONTENT [[
#pragma once
#define TROUPE_SOURCE_DIR "@CMAKE_SOURCE_DIR@"
#define ENVOY_SUBSET "@CMAKE_BINARY_DIR@/tests/envoy_subset.pb"
#define LINK_NODE "@CMAKE_BINARY_DIR@/tests/link_node"
]] @ONLY)
troupe_library(troupe_test_support)
target_include_directories(troupe_test_support SYSTEM PUBLIC ${CMAKE_BINARY_DIR})
target_link_libraries(troupe_test_support PUBLIC GTest::gtest)
