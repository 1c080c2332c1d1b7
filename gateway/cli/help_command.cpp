// help: what -help of another command says, or the manual of all.
#include <fmt/format.h>

#include "gateway/cli/cli.hpp"
#include "gateway/cli/command_table.hpp"
#include "gateway/cli/help_json.hpp"
#include "gateway/cli/manual.hpp"

namespace troupe::gateway::cli {

namespace {

int help(const std::vector<command>& own, const command& self, const std::vector<std::string>& args,
         const terminal& with) {
  std::string format = "text";
  messages::go_flags flags;
  flags.add("format", &format,
            "Output format: text, man or json. man and json describe all commands.");
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  if (format == "man" || format == "json") {
    const auto commands = all_commands(own);
    with.out(format == "man" ? manual(commands, with) : help_as_json(commands, with));
    return 0;
  }
  if (format != "text") {
    with.err(fmt::format("Invalid format value: {}\n", format));
    return 1;
  }
  auto words = flags.rest();
  words.emplace_back("-help");
  return run(words, own, with);
}

}  // namespace

command help_command(const std::vector<command>& own) {
  return {"help",
          "Show help for a command",
          "[options] [COMMAND]",
          "Shows a command's description, examples, options and environment variables. Without "
          "COMMAND, lists the commands.",
          "$0 help\n$0 help kv get\n$0 help -format=man | man -l -",
          [own](const command& self, const std::vector<std::string>& args, const terminal& with) {
            return help(own, self, args, with);
          }};
}

}  // namespace troupe::gateway::cli
