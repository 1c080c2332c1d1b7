# Compiles a target's files in groups, which share the parsing of headers and template instantiations.
# Any files of a target may meet in a group, so their private names must differ: tests/tidy/check_unity.py.
include(include_graph)

# Only files with the same tags are grouped. CAF selects the precompiled header. The other two change
# with most features, and this keeps such a change from recompiling every group.
troupe_tag_includers(caf caf)
troupe_tag_includers(command messages/command.proto)
file(GLOB entry_kinds RELATIVE ${CMAKE_SOURCE_DIR} messages/config_entry/kinds/*.proto)
troupe_tag_includers(entry ${entry_kinds})
# A unit of its own: GCC 12 drops a specialization that is defined, and then forward-declared again.
set_property(GLOBAL APPEND PROPERTY tags_of_messages/proposal.proto proposal)

# Writes the translation unit of the given files, and appends its path to `result`.
function(troupe_write_unit result name)
  set(text "")
  foreach(file ${ARGN})
    if(file MATCHES "\\.pb\\.cc$")
      # protoc gives these two static arrays the same name in every file.
      string(MAKE_C_IDENTIFIER ${file} suffix)
      foreach(array schemas file_default_instances)
        string(APPEND text "#undef ${array}\n#define ${array} ${array}_${suffix}\n")
      endforeach()
    endif()
    # Relative, so that ccache finds another checkout's object.
    string(APPEND text "#include <${file}>\n")
  endforeach()
  string(REGEX REPLACE "\\..*" "" first ${ARGV2})
  string(REPLACE "/" "." first ${first})
  set(unit ${CMAKE_BINARY_DIR}/unity/${name}.${first}.cpp)
  file(CONFIGURE OUTPUT ${unit} CONTENT "${text}")
  set(${result} ${${result}} ${unit} PARENT_SCOPE)
endfunction()

# A group ends with the first folder that fills it. Files are counted, not bytes, so an edit regroups
# nothing and a new file rarely does.
function(troupe_write_units result name size)
  set(written ${${result}})
  set(group)
  list(LENGTH ARGN left)
  math(EXPR size_max "${size} * 3 / 2")
  math(EXPR size_min "${size} / 3")
  foreach(file ${ARGN})
    get_filename_component(folder ${file} DIRECTORY)
    list(LENGTH group count)
    if(left GREATER size_min AND
       (count EQUAL size_max OR (count GREATER_EQUAL size AND NOT folder STREQUAL previous_folder)))
      troupe_write_unit(written ${name} ${group})
      set(group)
    endif()
    list(APPEND group ${file})
    set(previous_folder ${folder})
    math(EXPR left "${left} - 1")
  endforeach()
  troupe_write_unit(written ${name} ${group})
  set(${result} ${written} PARENT_SCOPE)
endfunction()

# Replaces the target's sources with units named unity/TARGET/TAGS.FIRST_FILE.cpp.
function(troupe_compile_together target)
  get_target_property(sources ${target} SOURCES)
  get_target_property(folder ${target} SOURCE_DIR)
  set(kinds)
  foreach(source ${sources})
    get_filename_component(file ${source} ABSOLUTE BASE_DIR ${folder})
    file(RELATIVE_PATH file ${CMAKE_SOURCE_DIR} ${file})
    string(REGEX REPLACE "\\.proto$" ".pb.cc" compiled ${file})
    get_property(tags GLOBAL PROPERTY tags_of_${file})
    if(file MATCHES "^(tests|bench)/" OR target MATCHES "_sanitized$")
      list(FILTER tags INCLUDE REGEX caf)
    endif()
    string(JOIN _ kind unit ${tags})
    list(APPEND kinds ${kind})
    list(APPEND files_of_${kind} ${compiled})
  endforeach()
  list(REMOVE_DUPLICATES kinds)
  set(units)
  foreach(kind ${kinds})
    # Larger groups save little more, and need more memory than deploy/jobs allows for.
    set(size 26)
    if(kind MATCHES caf)
      set(size 14)
    endif()
    troupe_write_units(units ${target}/${kind} ${size} ${files_of_${kind}})
  endforeach()
  set_target_properties(${target} PROPERTIES SOURCES "${units}")
endfunction()
