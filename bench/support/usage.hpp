// --help and argument checks for benchmarks whose arguments are positional.
#pragma once

#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>

#include <unistd.h>

namespace troupe::bench {

inline bool is_number(const char* word, bool may_be_zero) {
  char* end = nullptr;
  const double value = std::strtod(word, &end);
  return end != word && *end == '\0' && (value > 0 || (may_be_zero && value == 0));
}

// Empty if the argument is of that kind: see check_arguments().
inline std::string argument_problem(char kind, const char* word) {
  if ((kind == 'P' || kind == 'p') && access(word, X_OK) != 0)
    return std::string(word) + " is not an executable file";
  if ((kind == 'n' || kind == 'z') && !is_number(word, kind == 'z'))
    return std::string(word) + " is not a positive number";
  return {};
}

// Exits unless the arguments fit: with 0 after --help, else with 2. `kinds` has a letter for each:
// P a required program, p an optional one, n a positive number, z a number from 0, s any text.
inline void check_arguments(std::span<char*> command, std::string_view kinds, const char* help) {
  const auto given = command.subspan(1);
  std::string problem;
  if (given.size() > kinds.size())
    problem = "too many arguments";
  else if (given.empty() && kinds.starts_with('P'))
    problem = "AGENT, the troupe binary, is missing";
  for (std::size_t n = 0; n < given.size(); ++n) {
    if (const std::string_view word = given[n]; word == "--help" || word == "-h") {
      std::printf("Usage: %s\n", help);
      std::exit(0);
    }
    if (problem.empty())
      problem = argument_problem(kinds[n], given[n]);
  }
  if (problem.empty())
    return;
  std::fprintf(stderr, "error: %s\nUsage: %s\n", problem.c_str(), help);
  std::exit(2);
}

inline void check_arguments(int argc, char** argv, std::string_view kinds, const char* help) {
  check_arguments({argv, static_cast<std::size_t>(argc)}, kinds, help);
}

}  // namespace troupe::bench
