#include "deploy/agent/migrate/cutover/unit_file.hpp"

#include <sstream>

#include <boost/algorithm/string/trim.hpp>
#include <re2/re2.h>

namespace troupe::agent::migrate {

namespace {

// Without comments, which may also stand between the parts of a continued line.
std::vector<std::string> unit_lines(const std::string& text) {
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  std::vector<std::string> lines;
  std::istringstream file(text.starts_with(byte_order_mark) ? text.substr(3) : text);
  bool continues = false;
  for (std::string line; std::getline(file, line);) {
    boost::algorithm::trim(line);
    if (line.starts_with('#') || line.starts_with(';'))
      continue;
    if (!continues)
      lines.emplace_back();
    const auto backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    continues = backslashes % 2 == 1;
    if (continues)
      line.back() = ' ';
    lines.back() += line;
  }
  return lines;
}

std::string unit_word(const std::string& word) {
  std::string quoted = "\"";
  for (const char each : word) {
    if (each == '"' || each == '\\')
      quoted += '\\';
    if (each == '%' || each == '$')
      quoted += each;
    quoted += each;
  }
  return quoted + '"';
}

}  // namespace

std::string start_command::with(const std::string& other,
                                const std::vector<std::string>& flags) const {
  auto text = "[Service]\nExecStart=\nExecStart=" + unit_word(prefix + other) + " " + arguments;
  for (const auto& each : flags)
    text += " " + unit_word(each);
  return text + "\n";
}

messages::result<start_command> find_start_command(const std::vector<std::string>& files) {
  static const RE2 setting(R"(ExecStart\s*=\s*(.*?)\s*)");
  static const RE2 agent(
      R"re((?:"([-:+!]*)([^"@]+)"|([-:+!]*)([^\s"'@]\S*))\s+(["']?agent["']?(?:\s.*)?))re");
  std::string command;
  for (const auto& file : files) {
    std::string section;
    for (const auto& line : unit_lines(file)) {
      if (line.starts_with('['))
        section = line;
      else if (section == "[Service]")
        RE2::FullMatch(line, setting, &command);
    }
  }
  start_command quoted;
  start_command plain;
  if (!RE2::FullMatch(command, agent, &quoted.prefix, &quoted.program, &plain.prefix,
                      &plain.program, &plain.arguments))
    return messages::failure{messages::errc::bad_request,
                             "its ExecStart= must be Consul's program, followed by `agent`. Move "
                             "what a wrapper does into ExecStartPre= or EnvironmentFile="};
  quoted.arguments = plain.arguments;
  return quoted.program.empty() ? plain : quoted;
}

}  // namespace troupe::agent::migrate
