# Debian's package has no CMake files: this defines nghttp2::nghttp2.
include(FindPackageHandleStandardArgs)
find_path(nghttp2_INCLUDE_DIR nghttp2/nghttp2.h)
find_library(nghttp2_LIBRARY nghttp2)
if(nghttp2_LIBRARY AND NOT TARGET nghttp2::nghttp2)
  add_library(nghttp2::nghttp2 UNKNOWN IMPORTED)
  set_target_properties(nghttp2::nghttp2 PROPERTIES
    IMPORTED_LOCATION "${nghttp2_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${nghttp2_INCLUDE_DIR}")
endif()
if(nghttp2_INCLUDE_DIR)
  file(STRINGS "${nghttp2_INCLUDE_DIR}/nghttp2/nghttp2ver.h" nghttp2_VERSION REGEX "^#define NGHTTP2_VERSION \"")
  string(REGEX MATCH "[0-9]+\\.[0-9.]+" nghttp2_VERSION "${nghttp2_VERSION}")
endif()
find_package_handle_standard_args(nghttp2 REQUIRED_VARS nghttp2_INCLUDE_DIR nghttp2_LIBRARY VERSION_VAR nghttp2_VERSION)
