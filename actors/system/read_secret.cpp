#include "actors/system/read_secret.hpp"

#include <cstddef>
#include <cstdlib>

#include "actors/system/text_file.hpp"

namespace troupe::actors {

messages::result<std::string> read_secret(const messages::hcl::secret_source& source) {
  constexpr std::size_t secret_bytes_max = 1 << 20;
  constexpr const char* whitespace = " \t\r\n";
  const auto label = (source.is_file ? "file " : "environment variable ") + source.name;
  const char* variable = source.is_file ? "" : std::getenv(source.name.c_str());
  if (variable == nullptr)
    return messages::failure{messages::errc::bad_request, label + " is not set"};
  auto text = source.is_file ? read_text_file(source.name, {.bytes_max = secret_bytes_max})
                             : decode_text(label, variable);
  if (!text)
    return text;
  const auto first = text->find_first_not_of(whitespace);
  if (first == std::string::npos)
    return messages::failure{messages::errc::bad_request, label + " is empty"};
  return text->substr(first, text->find_last_not_of(whitespace) - first + 1);
}

}  // namespace troupe::actors
