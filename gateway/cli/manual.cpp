#include "gateway/cli/manual.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "gateway/cli/help.hpp"
#include "gateway/cli/not_implemented.hpp"
#include "messages/version.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::string_view description = R"(.SH DESCRIPTION
A Consul\-compatible agent and CLI: service discovery over HTTP and DNS, health checks, a service
mesh, and a replicated key/value store with sessions and locks.
.B agent
runs on every node, as a server or a client. Most other commands call an agent's HTTP API.
.SH OPTIONS
.TP
.B \-help
Show help. It also works after any command.
.TP
.B \-version
Print the version.
.TP
.B \-autocomplete\-install\fR, \fB\-autocomplete\-uninstall
Add or remove completion for bash, zsh and fish in the current user's shell configuration.
)";

constexpr std::string_view after_the_commands = R"(.SH FILES
.TP
.I /etc/troupe
Configuration directory of the systemd service. The agent loads every .hcl and .json file in it.
.TP
.I /var/lib/troupe
Data directory of the systemd service.
.SH SIGNALS
SIGHUP reloads the agent's configuration. SIGUSR1 writes its metrics to the log.
SIGINT and SIGTERM stop it;
.I skip_leave_on_interrupt
and
.I leave_on_terminate
control whether it first leaves the cluster gracefully.
A second SIGINT or SIGTERM forces an immediate exit.
Signals that have no meaning for the agent are logged and ignored.
.SH EXIT STATUS
0 on success, 1 on an error, 127 for an unknown command.
A command's description lists its other codes.
An agent that stops without leaving the cluster exits with 1.
.SH SEE ALSO
.BR systemctl (1),
.BR journalctl (1)
)";

// As it stands, whatever it begins with.
std::string literal(std::string_view text) {
  std::string out;
  bool begins_line = true;
  for (const char c : text) {
    if (begins_line && (c == '.' || c == '\''))
      out += "\\&";
    begins_line = c == '\n';
    if (c == '\\')
      out += "\\e";
    else if (c == '-')
      out += "\\-";
    else
      out += c;
  }
  return out;
}

std::string entry(const messages::go_flags::description& flag) {
  return fmt::format(".TP\n\\fB\\-{}\\fR{}\n{}\n", literal(flag.name),
                     flag.takes_value ? "=\\fIvalue\\fR" : "", literal(flag.help_with_default()));
}

std::string manual_term(std::string_view name, std::string_view text) {
  return fmt::format(".TP\n.B {}\n{}\n", literal(name), literal(text));
}

}  // namespace

std::string manual(const std::vector<command>& commands, const terminal& with) {
  std::string out = fmt::format(
      ".TH TROUPE 1 \"\" \"troupe {}\" \"User Commands\"\n.SH NAME\n"
      "troupe, consul \\- service discovery, health checks and a key/value store\n"
      ".SH SYNOPSIS\n.B {}\n.I command\n[options] [arguments]\n{}.SH COMMANDS\n",
      messages::troupe_version, with.program, description);
  // Flags under a heading are those of many commands: they stand once, behind all.
  std::map<std::string, std::map<std::string, std::string>> shared;
  std::map<std::string, std::string> shared_variables;
  for (const auto& each : commands) {
    out += fmt::format(".SS {} {} {}\n{}\n.PP\n.EX\n{}\n.EE\n", with.program, literal(each.name),
                       literal(each.arguments.usage), literal(named(each.about, with.program)),
                       literal(named(each.examples, with.program)));
    terminal looking = with;
    looking.see_flags = [&](const messages::go_flags& flags) {
      for (const auto& flag : flags.describe()) {
        if (flag.heading.empty())
          out += entry(flag);
        else
          shared[std::string(flag.heading)][std::string(flag.name)] = entry(flag);
      }
      for (const auto& variable : flags.variables()) {
        if (variable.heading.empty())
          out += manual_term(variable.name, "Environment variable. " + variable.help);
        else
          shared_variables[variable.name] = variable.help;
      }
    };
    each.run({}, looking);
  }
  for (const auto& [heading, entries] : shared) {
    std::string title = heading;
    std::transform(title.begin(), title.end(), title.begin(),
                   [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    out += fmt::format(
        ".SH {}\nEvery command that calls an agent's HTTP API accepts these options.\n", title);
    for (const auto& [name, text] : entries)
      out += text;
  }
  out += ".SH ENVIRONMENT\n";
  for (const auto& [name, text] : shared_variables)
    out += manual_term(name, text);
  out += ".SH CONSUL COMMANDS THAT ARE NOT IMPLEMENTED\n";
  for (const auto& each : missing_commands())
    out += manual_term(each.name, named(each.advice, with.program));
  return out + std::string(after_the_commands);
}

}  // namespace troupe::gateway::cli
