// exec: runs a program on many nodes and shows what comes of it.
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/commands/exec_job.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/own_agent.hpp"
#include "messages/filter/go_regexp.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::errc;
using messages::failure;
using messages::result;

void add_flags(exec_options& options, messages::go_flags& flags) {
  flags.add("node", &options.node, "Regular expression for the nodes that run it.")
      .add("service", &options.service, "Regular expression for services of these nodes.")
      .add("tag", &options.tag, "Regular expression for tags of these services.")
      .add("prefix", &options.prefix, "Where in the key/value store nodes find it and answer.")
      .add("wait", &options.wait, "It is over once no node has said anything for so long.")
      .add("wait-repl", &options.replication_wait, "How long servers have to copy it.")
      .add("shell", &options.by_shell, "Give it to a shell; else it is a program and arguments.")
      .add("verbose", &options.is_verbose, "Tell each step.");
}

result<void> check(const exec_options& options) {
  for (const auto& [what, pattern] :
       {std::pair{"node", &options.node}, std::pair{"service", &options.service},
        std::pair{"tag", &options.tag}}) {
    const auto compiled = messages::filter::compile_go_regexp(*pattern);
    if (!compiled)
      return failure{errc::bad_request, fmt::format("Failed to compile {} filter regexp: {}", what,
                                                    compiled.error().detail)};
  }
  if (!options.tag.empty() && options.service.empty())
    return failure{errc::bad_request, "Cannot provide tag filter without service filter."};
  if (options.prefix.starts_with('/'))
    return failure{errc::bad_request,
                   fmt::format("Invalid key. Key must not begin with a '/': {}", options.prefix)};
  return {};
}

// Empty: there is nothing to run.
result<messages::RemoteExecJob> job_of(const std::vector<std::string>& words,
                                       const exec_options& options, const terminal& with) {
  messages::RemoteExecJob job;
  job.set_wait(options.wait.count());
  const bool is_script = words.size() == 1 && words.front() == "-";
  if (is_script && !options.by_shell)
    return failure{errc::bad_request, "Cannot configure -shell=false when reading from stdin"};
  if (is_script)
    job.set_script(with.read_input());
  else if (options.by_shell)
    job.set_command(fmt::format("{}", fmt::join(words, " ")));
  else
    job.mutable_args()->Add(words.begin(), words.end());
  return job;
}

int exec(const command& self, const std::vector<std::string>& args, const terminal& with) {
  exec_options options;
  api_client client;
  messages::go_flags flags;
  add_flags(options, flags);
  client.add_flags(flags);
  if (const auto done = read_flags(self, flags, args, with))
    return *done;
  const auto job = job_of(flags.rest(), options, with);
  if (job && job->command().empty() && job->script().empty() && job->args().empty())
    return wrong_words(self, flags, "Must specify a command to execute", with);
  const auto valid = job ? check(options) : result<void>(job.error());
  if (!valid) {
    with.err(valid.error().detail + "\n");
    return 1;
  }
  const auto asked = find_own_agent(client);
  if (!asked)
    return failed_request(with, "Error querying Consul agent", asked.error());
  exec_job running(client, options, with);
  if (const auto begun = running.begin(*job, *asked); !begun) {
    with.err(begun.error().detail + "\n");
    return 1;
  }
  return running.follow();
}

}  // namespace

std::vector<command> exec_commands() {
  return {{"exec", "Runs a program on many nodes", "[options] [-|COMMAND...]",
           "Runs a command on every node that is meant, or with - the script on standard\n"
           "input, and shows what comes of it. Exits with 2 if it failed anywhere. Only\n"
           "agents with disable_remote_exec = false run anything.",
           "$0 exec -service=web uptime\n$0 exec -node='^db' - <check.sh", exec}};
}

}  // namespace troupe::gateway::cli
