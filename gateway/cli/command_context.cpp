#include "gateway/cli/command_context.hpp"

#include <utility>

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
  if (const auto parsed = flags.parse(args); !parsed) {
    if (!flags.help_requested())
      return usage_error(parsed.error().detail);
    out(help_of(self, flags, program));
    return 0;
  }
  if (!is_json() && format_ != "pretty")
    return fail("Unknown format: " + format_);
  return std::nullopt;
}

int command_context::fail(std::string_view why) const {
  err(std::string(why) + '\n');
  return 1;
}

int command_context::usage_error(std::string_view why) const {
  err(help_of(self, flags, program));
  return why.empty() ? 1 : fail(why);
}

}  // namespace troupe::gateway::cli
