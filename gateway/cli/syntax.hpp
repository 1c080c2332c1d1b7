// The arguments that a command declares. Its usage line is the declaration, so help cannot differ
// from what is checked and completed.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace troupe::gateway::cli {

// In a usage line, NAME is required, [NAME] optional and NAME... repeatable, and " | " separates
// alternatives. "[options]" and words with a leading dash are only shown. "[-- NAME]" takes every
// word after a `--`. If the last name is DATA, PAYLOAD, COMMAND, CHILD or HANDLER, it may look like
// a flag, so flags end at the first argument.
class syntax {
 public:
  // Refuses a surplus word: it may have changed what is written, or which object is read.
  static syntax strict(std::string_view usage) { return {usage, false, {}}; }
  // Warns of a surplus word and goes on, unless one of `writing_flags` is given.
  static syntax lenient(std::string_view usage, std::vector<std::string_view> writing_flags = {}) {
    return {usage, true, std::move(writing_flags)};
  }

  // Of the first alternative, without brackets and dots. Empty: there is no such argument.
  std::string_view name_at(std::size_t position) const;
  bool is_repeatable() const { return most == unlimited; }

  static constexpr std::size_t unlimited = static_cast<std::size_t>(-1);

  std::string_view usage;
  bool is_lenient;
  std::vector<std::string_view> writing_flags;
  std::size_t least = unlimited;
  std::size_t most = 0;
  bool ends_with_text = false;
  bool passes_rest = false;  // "[-- NAME]"

 private:
  syntax(std::string_view line, bool warns, std::vector<std::string_view> writing);

  std::vector<std::string_view> names_;
};

}  // namespace troupe::gateway::cli
