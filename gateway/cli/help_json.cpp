#include "gateway/cli/help_json.hpp"

#include "gateway/cli/help.hpp"
#include "gateway/cli/not_implemented.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway::cli {

namespace {

void write_flag_help(const messages::go_flags& flags, messages::json_writer& out) {
  out.key("Flags").begin_array();
  for (const auto& flag : flags.describe()) {
    out.begin_object();
    out.key("Name").text(flag.name);
    out.key("Section").text(flag.heading);
    out.key("TakesValue").boolean(flag.takes_value);
    out.key("Default").text(flag.default_text);
    out.key("Description").text(flag.help);
    out.end_object();
  }
  out.end_array();
  out.key("Environment").begin_array();
  for (const auto& variable : flags.variables()) {
    out.begin_object();
    out.key("Name").text(variable.name);
    out.key("Section").text(variable.heading);
    out.key("Description").text(variable.help);
    out.end_object();
  }
  out.end_array();
}

}  // namespace

std::string help_as_json(const std::vector<command>& commands, const terminal& with) {
  std::string text;
  messages::json_writer out(text, true);
  terminal describing = with;
  describing.see_flags = [&out](const messages::go_flags& flags) { write_flag_help(flags, out); };
  out.begin_object();
  out.key("Commands").begin_array();
  for (const auto& each : commands) {
    out.begin_object();
    out.key("Name").text(each.name);
    out.key("Synopsis").text(each.synopsis);
    out.key("Arguments").text(each.arguments.usage);
    out.key("Description").text(named(each.about, with.program));
    out.key("Examples").text(named(each.examples, with.program));
    each.run({}, describing);
    out.end_object();
  }
  out.end_array();
  out.key("NotImplemented").begin_array();
  for (const auto& each : missing_commands()) {
    out.begin_object();
    out.key("Name").text(each.name);
    out.key("Description").text(named(each.advice, with.program));
    out.end_object();
  }
  out.end_array();
  out.end_object();
  return text + '\n';
}

}  // namespace troupe::gateway::cli
