// Finds the words of a command line that are missing, or would not have the intended effect.
#pragma once

#include <string>
#include <vector>

#include "gateway/cli/split_line.hpp"
#include "gateway/cli/syntax.hpp"

namespace troupe::gateway::cli {

struct argument_problem {
  bool is_error;  // otherwise a warning
  std::string text;
  std::string suggestion{};
};

// As after an unset shell variable: `-reason -service=web`.
std::vector<argument_problem> flags_taken_as_values(const split_line& line, bool is_error);

// `line` has no invalid option. Removes its surplus arguments.
std::vector<argument_problem> check_arguments(const syntax& form, split_line& line);

}  // namespace troupe::gateway::cli
