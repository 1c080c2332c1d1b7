#include "gateway/cli/cli.hpp"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <iterator>

#include <fmt/format.h>

#include "gateway/cli/command_table.hpp"
#include "gateway/cli/completion_setup.hpp"
#include "gateway/cli/help.hpp"
#include "gateway/cli/not_implemented.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr int no_such_command = 127;

// -name or --name.
bool is_flag(const std::string& word, std::string_view name) {
  return word.starts_with('-') && word.substr(word.starts_with("--") ? 2 : 1) == name;
}

bool asks_for_help(const std::string& word) {
  return is_flag(word, "h") || is_flag(word, "help");
}

// `group` are the words before it.
std::string unknown_word(const std::vector<command>& commands, const std::string& group,
                         const std::string& word, std::string_view program) {
  const auto prefix = group.empty() ? "" : group + ' ';
  const auto known = words_behind(commands, group);
  std::string meant(messages::nearest_word(word, known));
  for (const auto& [habit, own] : {std::pair{"set", "put"}, {"ls", "list"}, {"rm", "delete"}}) {
    if (word == habit && std::ranges::count(known, own) != 0)
      meant = own;
  }
  return fmt::format("Unknown command {}{}\n", messages::go_quote(prefix + word),
                     meant.empty() ? fmt::format("\nSee `{} {}-help`.", program, prefix)
                                   : fmt::format("; did you mean \"{}{}\"?", prefix, meant));
}

}  // namespace

int run(const std::vector<std::string>& args, std::vector<command> own, const terminal& with) {
  if (!args.empty() && (is_flag(args[0], "v") || is_flag(args[0], "version"))) {
    auto words = args;
    words[0] = "--";  // as in Consul, the flags of `version` have no effect here
    words.insert(words.begin(), "version");
    return run(words, std::move(own), with);
  }
  if (args.size() > 1 && asks_for_help(args[0])) {  // the start script of Consul's image asks so
    auto words = args;
    words[0] = "help";
    return run(words, std::move(own), with);
  }
  if (!args.empty() &&
      (is_flag(args[0], "autocomplete-install") || is_flag(args[0], "autocomplete-uninstall"))) {
    if (args.size() > 1)
      with.err(fmt::format("Warning: ignoring the words after {}\n", args[0]));
    return args[0].ends_with("uninstall") ? take_completion_away(with) : set_up_completion(with);
  }
  const auto commands = all_commands(std::move(own));
  const auto found = find_command(commands, args);
  const std::vector<std::string> behind(args.begin() + static_cast<std::ptrdiff_t>(found.words),
                                        args.end());
  if (found.what != nullptr)
    return found.what->run(behind, with);
  if (const auto* missing = find_missing_command(args)) {
    with.err(fmt::format("Error: Consul's \"{}\" command is not implemented.\n{}", missing->name,
                         messages::wrapped_help(named(missing->advice, with.program), "")));
    return 1;
  }
  const auto help = found.name.empty() ? overview(commands, with.program)
                                       : help_of_group(found.name, commands, with.program);
  if (!behind.empty() && asks_for_help(behind.front())) {
    with.out(help);
    return 0;
  }
  with.err(behind.empty() ? help
                          : unknown_word(commands, found.name, behind.front(), with.program));
  return found.name.empty() ? no_such_command : 1;
}

terminal process_terminal(std::string_view called_as) {
  const auto write = [](std::FILE* to) {
    return [to](std::string_view text) {
      std::fwrite(text.data(), 1, text.size(), to);
      std::fflush(to);
    };
  };
  terminal with{.out = write(stdout), .err = write(stderr), .read_input = [] {
                  return std::string(std::istreambuf_iterator<char>(std::cin), {});
                }};
  const auto name = called_as.substr(called_as.rfind('/') + 1);
  if (!name.empty())
    with.program = name;
  return with;
}

}  // namespace troupe::gateway::cli
