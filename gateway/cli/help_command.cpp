// help: what -help of another command says, or the manual of all.
#include <fmt/format.h>

#include "gateway/cli/cli.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/command_table.hpp"
#include "gateway/cli/help_json.hpp"
#include "gateway/cli/manual.hpp"
#include "gateway/http/routes_json.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

int help(const std::vector<command>& own, command_context& ctx) {
  std::string format = "text";
  ctx.flags.add("format", &format,
                "Output format: text, man, json or routes. man and json describe all commands, and "
                "routes all operations of the HTTP API, as JSON.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto commands = all_commands(own);
  auto words = ctx.flags.rest();
  // Further words would be the command's arguments, and -help one of them: `kv put KEY -help`.
  if (const auto found = find_command(commands, words);
      (found.what != nullptr || format != "text") && !words.empty()) {
    const auto used = format == "text" ? found.words : 0;
    if (used < words.size())
      ctx.err("Warning: ignoring " + messages::go_quote(words[used]) + " and what follows\n");
    words.resize(used);
  }
  if (format == "man" || format == "json") {
    ctx.out(format == "man" ? manual(commands, ctx) : help_as_json(commands, ctx));
    return 0;
  }
  if (format == "routes") {
    ctx.out(routes_as_json());
    return 0;
  }
  if (format != "text")
    return ctx.fail(fmt::format("Invalid format value: {}", format));
  words.emplace_back("-help");
  return run(words, own, ctx);
}

}  // namespace

command help_command(const std::vector<command>& own) {
  return {"help",
          "Show help for a command",
          syntax::lenient("[options] [COMMAND...]"),
          "Shows a command's description, examples, options and environment variables. Without "
          "COMMAND, lists the commands.",
          "$0 help\n$0 help kv get\n$0 help -format=man | man -l -",
          [own](command_context& ctx) { return help(own, ctx); }};
}

}  // namespace troupe::gateway::cli
