# cmake -DDIRECTORY=files [-DSUFFIX=.json] -DFUNCTION=find_file -DOUT=page.cpp -P embed.cmake: the files of a
# directory as C++ arrays. Bytes, for a literal may not be longer than 64 KiB.
# -DHEADER and -DNAMESPACE: where FUNCTION is declared, if not in page.hpp.
if(NOT HEADER)
  set(HEADER gateway/ui/page.hpp)
  set(NAMESPACE troupe::gateway::ui)
endif()
file(GLOB names LIST_DIRECTORIES false RELATIVE ${DIRECTORY} ${DIRECTORY}/*${SUFFIX})
set(arrays)
set(table)
set(number 0)
foreach(name ${names})
  file(READ ${DIRECTORY}/${name} bytes HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")
  string(REGEX REPLACE "(0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,0x..,)"
    "\\1\n" bytes "${bytes}")
  string(APPEND arrays "constexpr unsigned char file_${number}[] = {\n${bytes}};\n")
  string(APPEND table "    {\"${name}\", {reinterpret_cast<const char*>(file_${number}), sizeof file_${number}}},\n")
  math(EXPR number "${number} + 1")
endforeach()
file(WRITE ${OUT} "#include \"${HEADER}\"

namespace ${NAMESPACE} {

namespace {

${arrays}
const std::pair<std::string_view, std::string_view> files[] = {
${table}};

}  // namespace

std::optional<std::string_view> ${FUNCTION}(std::string_view name) {
  for (const auto& [known, text] : files)
    if (known == name)
      return text;
  return std::nullopt;
}

}  // namespace ${NAMESPACE}
")
