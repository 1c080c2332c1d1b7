// The program: `troupe`, or `consul`.
#include <cstdlib>
#include <string>
#include <vector>

#include "deploy/agent/commands/commands.hpp"
#include "gateway/cli/cli.hpp"
#include "gateway/cli/completion.hpp"

int main(int argc, char** argv) {
  using namespace troupe;
  const auto with = gateway::cli::process_terminal(argv[0]);
  // A shell asks what may stand at its cursor: see `complete -C`.
  if (const char* line = std::getenv("COMP_LINE"); line != nullptr)
    return gateway::cli::complete(
        gateway::cli::before_cursor(line, std::getenv("COMP_POINT")), agent::commands(), with,
        argc > 2 ? std::optional<std::string_view>(argv[2]) : std::nullopt);
  const std::vector<std::string> args(argv + 1, argv + argc);
  return gateway::cli::run(args, agent::commands(), with);
}
