# Debian's package has no CMake files: this defines yaml::yaml.
include(FindPackageHandleStandardArgs)
find_path(yaml_INCLUDE_DIR yaml.h)
find_library(yaml_LIBRARY yaml)
if(yaml_LIBRARY AND NOT TARGET yaml::yaml)
  add_library(yaml::yaml UNKNOWN IMPORTED)
  set_target_properties(yaml::yaml PROPERTIES
    IMPORTED_LOCATION "${yaml_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${yaml_INCLUDE_DIR}")
endif()
find_package_handle_standard_args(yaml REQUIRED_VARS yaml_INCLUDE_DIR yaml_LIBRARY)
