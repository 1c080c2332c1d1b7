# cmake -DPROTOC=PROGRAM -DPROTOS=FILES -DOUT=FOLDER -P run_protoc.cmake, in the repository's root.
# Generates all messages, and replaces only the files that change, so that only their users recompile.
set(staging ${OUT}/protoc)
file(MAKE_DIRECTORY ${staging})
execute_process(COMMAND ${PROTOC} --proto_path=. --cpp_out=${staging} ${PROTOS} COMMAND_ERROR_IS_FATAL ANY)

# `import "X";  // forward-declared` moves X's #include from the header to the source. protoc's inline
# accessors of a singular field from another file need only these declarations.
function(forward_declare generated import)
  file(READ ${generated}.h header)
  file(READ ${generated}.cc source)
  file(STRINGS ${import}.proto types REGEX "^message ")
  list(TRANSFORM types REPLACE "^message ([A-Za-z0-9]+).*" "\\1")
  set(declarations "")
  foreach(type ${types})
    if(header MATCHES "::troupe::messages::${type}\\*")
      string(APPEND declarations "namespace troupe::messages {
class ${type};
extern struct ${type}DefaultTypeInternal _${type}_default_instance_;
}
template <> troupe::messages::${type}* google::protobuf::Arena::CreateMaybeMessage<troupe::messages::${type}>(Arena*);\n")
    endif()
  endforeach()
  set(include "#include \"${import}.pb.h\"\n")
  string(REPLACE "${include}" "${declarations}" header "${header}")
  file(WRITE ${generated}.h "${header}")
  file(WRITE ${generated}.cc "${include}${source}")
endfunction()

foreach(proto ${PROTOS})
  string(REGEX REPLACE "proto$" "pb" name ${proto})
  file(STRINGS ${proto} lines REGEX "^import .*// forward-declared$")
  string(REGEX MATCHALL "messages/[a-z0-9_/]+" imports "${lines}")
  foreach(import ${imports})
    forward_declare(${staging}/${name} ${import})
  endforeach()
  foreach(file ${name}.h ${name}.cc)
    configure_file(${staging}/${file} ${OUT}/${file} COPYONLY)
  endforeach()
endforeach()
file(REMOVE_RECURSE ${staging})
