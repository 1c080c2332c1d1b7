// The words after a command's name, separated into flags and arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/syntax.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gateway::cli {

// Unlike in Go, a flag may follow an argument, unless the syntax ends with text.
class split_line {
 public:
  using flag = messages::go_flags::description;

  struct option {
    std::string word;
    std::optional<flag> declared;
    std::optional<std::string> next_word{};  // the value, if it is a word of its own

    std::optional<std::string> value() const;
    // go_flags will refuse it, or print the help.
    bool is_invalid() const { return !declared || (declared->takes_value && !value()); }
  };
  struct argument {
    std::string word;
    std::optional<option> follows;  // directly
    bool is_escaped = false;        // by an earlier `--`
  };

  // Stops after an invalid option. `flags` outlives this object.
  split_line(const syntax& form, const messages::go_flags& flags,
             const std::vector<std::string>& words);

  // The flag of "-name", "--name" or "-name=value".
  std::optional<flag> flag_of(std::string_view word) const;
  bool has(std::string_view flag_name) const;
  // The options and then the arguments, for go_flags.
  std::vector<std::string> in_go_order() const;

  std::vector<option> options;
  std::vector<argument> arguments;

 private:
  bool is_option(const syntax& form, const std::string& word) const;

  std::vector<flag> flags_;
};

}  // namespace troupe::gateway::cli
