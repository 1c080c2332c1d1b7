// exec: runs a program on many nodes and shows what comes of it.
#include <fmt/format.h>

#include "gateway/cli/command_context.hpp"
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
  flags.add("node", &options.node, "Regular expression that selects nodes by name.")
      .add("service", &options.service,
           "Regular expression that selects nodes by the services they run.")
      .add("tag", &options.tag,
           "Regular expression that selects nodes by service tag. Requires -service.")
      .add("prefix", &options.prefix, "KV prefix that stores the job and its results.")
      .add("wait", &options.wait, "Stop waiting after this long without a response from any node.")
      .add("wait-repl", &options.replication_wait,
           "Time to let the job replicate to all servers before notifying the nodes.")
      .add("shell", &options.by_shell,
           "Run the command in a shell. With -shell=false, run it directly.")
      .add("verbose", &options.is_verbose, "Print progress messages.");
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

int exec(command_context& ctx) {
  exec_options options;
  add_flags(options, ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  const auto job = job_of(ctx.flags.rest(), options, ctx);
  if (job && job->command().empty() && job->script().empty() && job->args().empty())
    return ctx.usage_error("Must specify a command to execute");
  const auto valid = job ? check(options) : result<void>(job.error());
  if (!valid)
    return ctx.fail(valid.error().detail);
  const auto asked = find_own_agent(ctx.client);
  if (!asked)
    return failed_request(ctx, "Error querying Consul agent", asked.error());
  exec_job running(ctx.client, options, ctx);
  if (const auto begun = running.begin(*job, *asked); !begun)
    return ctx.fail(begun.error().detail);
  return running.follow();
}

}  // namespace

std::vector<command> exec_commands() {
  return {{"exec", "Run a command on remote nodes", syntax::strict("[options] [-|COMMAND...]"),
           "Runs a command on the selected nodes and prints their output. With -, runs the script "
           "read from standard input. Only agents with disable_remote_exec = false run it. Exits "
           "with 2 if it fails on any node.",
           "$0 exec -service=web uptime\n$0 exec -node='^db' - <check.sh", exec}};
}

}  // namespace troupe::gateway::cli
