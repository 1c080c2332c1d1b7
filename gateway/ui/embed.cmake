# cmake -DDIRECTORY=files [-DSUFFIX=.json] -DFUNCTION=find_file -DOUT=page.cpp -P embed.cmake: makes the files of a
# directory and its subdirectories available by name. The assembler includes them, so their size costs no build time.
# The name ".digest" gives a hash of them all.
# -DHEADER and -DNAMESPACE: where FUNCTION is declared, if not in page.hpp.
if(NOT HEADER)
  set(HEADER gateway/ui/page.hpp)
  set(NAMESPACE troupe::gateway::ui)
endif()
file(GLOB_RECURSE names RELATIVE ${DIRECTORY} ${DIRECTORY}/*${SUFFIX})
list(FILTER names EXCLUDE REGEX "\\.d\\.ts$")
set(symbol troupe_embedded_${FUNCTION})
set(includes)
set(table)
set(hashes)
set(offset 0)
foreach(name ${names})
  file(SIZE ${DIRECTORY}/${name} size)
  file(SHA256 ${DIRECTORY}/${name} hash)
  string(APPEND hashes "${name} ${hash}\n")
  string(APPEND includes ".incbin \"${DIRECTORY}/${name}\"\n")
  string(APPEND table "      {\"${name}\", {${symbol} + ${offset}, ${size}}},\n")
  math(EXPR offset "${offset} + ${size}")
endforeach()
string(SHA256 digest "${hashes}")
string(SUBSTRING ${digest} 0 12 digest)
file(WRITE ${OUT} "#include \"${HEADER}\"

asm(R\"asm(.pushsection .rodata
.globl ${symbol}
.hidden ${symbol}
${symbol}:
${includes}.popsection)asm\");

extern \"C\" const char ${symbol}[];

namespace ${NAMESPACE} {

std::optional<std::string_view> ${FUNCTION}(std::string_view name) {
  static const std::pair<std::string_view, std::string_view> files[] = {
      {\".digest\", \"${digest}\"},
${table}  };
  for (const auto& [known, text] : files)
    if (known == name)
      return text;
  return std::nullopt;
}

}  // namespace ${NAMESPACE}
")
