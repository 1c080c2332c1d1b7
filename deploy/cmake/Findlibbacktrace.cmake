# GCC's own copy, which comes with the compiler, and libiberty's demangler: this defines libbacktrace::libbacktrace.
include(FindPackageHandleStandardArgs)
find_library(libbacktrace_LIBRARY backtrace HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES})
find_file(libbacktrace_HEADER backtrace.h HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} PATH_SUFFIXES include)
find_library(libiberty_LIBRARY iberty)
find_package_handle_standard_args(libbacktrace REQUIRED_VARS libbacktrace_LIBRARY libbacktrace_HEADER libiberty_LIBRARY)
if(libbacktrace_FOUND AND NOT TARGET libbacktrace::libbacktrace)
  # Among the generated headers, since Clang cannot use the rest of GCC's include directory.
  configure_file(${libbacktrace_HEADER} ${CMAKE_BINARY_DIR}/backtrace.h COPYONLY)
  add_library(libbacktrace::libbacktrace INTERFACE IMPORTED)
  target_link_libraries(libbacktrace::libbacktrace INTERFACE ${libbacktrace_LIBRARY} ${libiberty_LIBRARY})
endif()
