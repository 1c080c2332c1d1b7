# Debian's package has no CMake files: this defines jose::jose.
include(FindPackageHandleStandardArgs)
find_path(jose_INCLUDE_DIR jose/jose.h)
find_library(jose_LIBRARY jose)
find_library(jansson_LIBRARY jansson)
if(jose_LIBRARY AND NOT TARGET jose::jose)
  add_library(jose::jose UNKNOWN IMPORTED)
  set_target_properties(jose::jose PROPERTIES
    IMPORTED_LOCATION "${jose_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${jose_INCLUDE_DIR}"
    INTERFACE_LINK_LIBRARIES "${jansson_LIBRARY}")
endif()
find_package_handle_standard_args(jose REQUIRED_VARS jose_INCLUDE_DIR jose_LIBRARY jansson_LIBRARY)
