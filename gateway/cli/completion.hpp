// What may stand where a shell's cursor is, from the commands and their flags themselves.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/cli/command.hpp"

namespace troupe::gateway::cli {

// What of a command line stands before the cursor. `point` is $COMP_POINT: characters, counted from
// 0; null or no number: the cursor is at the end.
std::string_view before_cursor(std::string_view line, const char* point);

// `line` ends at the cursor. Writes what fits, one a line; nothing where a file is expected.
// `replaced` is the end of the last word that bash replaces: what follows a `=` or `:`. Returns the
// exit code.
int complete(std::string_view line, std::vector<command> own, const terminal& with,
             std::optional<std::string_view> replaced = {});

}  // namespace troupe::gateway::cli
