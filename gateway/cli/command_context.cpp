#include "gateway/cli/command_context.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/argument_check.hpp"
#include "gateway/cli/help.hpp"

namespace troupe::gateway::cli {

int command::run(std::vector<std::string> args, const terminal& with) const {
  command_context ctx(*this, std::move(args), with);
  return body(ctx);
}

command_context::command_context(const command& which, std::vector<std::string> arguments,
                                 const terminal& with)
    : terminal(with), self(which), args(std::move(arguments)) {
  client.on_filtered([this] {
    if (!has_warned_of_acls_.exchange(true))
      err("Warning: ACLs hide some results from this token\n");
  });
}

void command_context::add_format_flag(const std::string& help) {
  flags.add("format", &format_, help);
}

std::optional<int> command_context::parse() {
  client.add_flags(flags);
  return parse_without_client();
}

std::optional<int> command_context::parse_without_client() {
  if (see_flags) {
    see_flags(flags);
    return 0;
  }
  split_line line(self.arguments, flags, args);
  const bool has_invalid_option = !line.options.empty() && line.options.back().is_invalid();
  const auto problems =
      has_invalid_option ? std::vector<argument_problem>() : check_arguments(self.arguments, line);
  args = line.in_go_order();
  if (const auto parsed = flags.parse(args); !parsed) {
    if (!flags.help_requested())
      return usage_error(parsed.error().detail);
    out(help_of(self, flags, program));
    return 0;
  }
  if (const auto error = std::ranges::find_if(problems, &argument_problem::is_error);
      error != problems.end())
    return usage_error("Error: " + error->text, error->suggestion);
  for (const auto& each : problems)
    err(fmt::format("Warning: {}{}{}\n", each.text, each.suggestion.empty() ? "" : ". ",
                    each.suggestion));
  if (!is_json() && format_ != "pretty")
    return fail("Unknown format: " + format_);
  return std::nullopt;
}

int command_context::fail(std::string_view why) const {
  err(std::string(why) + '\n');
  return 1;
}

int command_context::usage_error(std::string_view why, std::string_view suggestion) const {
  fail(why);
  return fail(suggestion.empty() ? fmt::format("See `{} {} -help`.", program, self.name)
                                 : std::string(suggestion));
}

}  // namespace troupe::gateway::cli
