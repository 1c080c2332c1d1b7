// Several failures as one text, in the words of Go's multierror, which Consul's clients take apart.
#pragma once

#include <string>
#include <vector>

namespace troupe::messages {

// "2 errors occurred:\n\t* one\n\t* other\n\n"
inline std::string error_list(const std::vector<std::string>& errors) {
  std::string text = std::to_string(errors.size());
  text += errors.size() == 1 ? " error occurred:\n" : " errors occurred:\n";
  for (const auto& each : errors)
    text.append("\t* ").append(each).append("\n");
  text += "\n";
  return text;
}

}  // namespace troupe::messages
