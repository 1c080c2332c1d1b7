// watch: tells what is there, and each change. What is asked and what is news is what `watches` of
// an agent's configuration go by.
#include <csignal>
#include <optional>

#include <fmt/format.h>

#include "actors/agent/watches/watch_core.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/response_check.hpp"
#include "gateway/cli/user_program.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::gateway::cli {

namespace {

using actors::watches::watch_core;
using actors::watches::watch_news;
using actors::watches::watch_plan;

struct watch_wishes {
  std::string type;
  std::string key;
  std::string prefix;
  std::string service;
  std::vector<std::string> tags;
  std::string passing_only;
  std::string state;
  std::string name;
  std::string filter;
  std::string max_last_known;
  bool requires_all = false;
  bool by_shell = true;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("type", &type,
             "Watch type: key, keyprefix, services, nodes, service, checks, event, connect_roots, "
             "connect_leaf or agent_service. Required.")
        .add("key", &key, "Key to watch, for type key.")
        .add("prefix", &prefix, "Key prefix to watch, for type keyprefix.")
        .add("service", &service,
             "Service name for types service, checks and connect_leaf; service ID for type "
             "agent_service.")
        .add("tag", &tags,
             "Include only instances with this tag, for type service. Can be repeated.")
        .add("passingonly", &passing_only,
             "If true, include only instances whose checks all pass, for type service.")
        .add("require-all", &requires_all,
             "With -datacenter='*' or a list: deliver nothing unless all of them respond.")
        .add("max-last-known", &max_last_known,
             "With -datacenter='*' or a list: how long the instances of an unreachable one stay. "
             "Default: 5m.")
        .add("state", &state, "Include only checks in this state, for type checks.")
        .add("name", &name, "Include only events with this name, for type event.")
        .add("filter", &filter, "Filter expression to apply to the results.")
        .add("shell", &by_shell, "Run the handler in a shell. With -shell=false, run it directly.")
        .variable("SHELL", "Shell for -shell. Default: /bin/sh");
  }

  // As it would stand in a configuration.
  messages::result<watch_plan> plan() const {
    google::protobuf::Struct given;
    auto& fields = *given.mutable_fields();
    const std::string service_field = type == "agent_service" ? "service_id" : "service";
    for (const auto& [field, value] : {std::pair<std::string, const std::string*>{"type", &type},
                                       {"key", &key},
                                       {"prefix", &prefix},
                                       {service_field, &service},
                                       {"state", &state},
                                       {"name", &name},
                                       {"filter", &filter}}) {
      if (!value->empty())
        fields[field].set_string_value(*value);
    }
    for (const auto& each : tags)
      fields["tag"].mutable_list_value()->add_values()->set_string_value(each);
    fields["require_all"].set_bool_value(requires_all);
    fields["max_last_known"].set_string_value(max_last_known);
    if (!passing_only.empty()) {
      const auto is_wanted = messages::parse_go_bool(passing_only);
      if (!is_wanted)
        return messages::failure{
            messages::errc::bad_request,
            fmt::format("Failed to parse passingonly flag: strconv.ParseBool: parsing {}: invalid "
                        "syntax",
                        messages::go_quote(passing_only))};
      fields["passingonly"].set_bool_value(*is_wanted);
    }
    return actors::watches::parse_watch_alone(given);
  }
};

actors::watches::watch_answer answer_of(const messages::result<http_answer>& given) {
  if (!given)
    return {.body = given.error().detail};
  return {static_cast<unsigned>(given->status), given->index, given->body};
}

// As a shell reports it, unless the signal is the normal way to stop a watch.
int exit_code_for_signal(int signal) {
  return signal == SIGINT || signal == SIGTERM ? 0 : 128 + signal;
}

// The exit code, if that was the end of it.
std::optional<int> tell_child(const watch_news& news, const std::vector<std::string>& words,
                              bool by_shell, const caught_signals& signals, const terminal& with) {
  const auto child = user_program::start(
      words, by_shell,
      {.text = news.json, .variables = {fmt::format("CONSUL_INDEX={}", news.index)}});
  if (!child)
    return failed_request(with, "Error starting handler", child.error());
  attention either{.descriptors = {signals.descriptor(), (*child)->exit_descriptor()}};
  wait_for(-1, 0, either);
  if (const auto signal = signals.next()) {
    (*child)->end(*signal);
    return exit_code_for_signal(*signal);
  }
  const auto why = (*child)->wait();
  if (why.empty())
    return std::nullopt;
  with.err(fmt::format("Error executing handler: {}\n", why));
  return 1;
}

// Until the user ends it, which is no failure, or the child fails. Without a child, until there is
// an answer.
int follow_news(api_client& client, const watch_plan& plan, const std::vector<std::string>& child,
                bool by_shell, const terminal& with) {
  const caught_signals signals{SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2};
  attention minding{.descriptors = {signals.descriptor()}};
  client.mind(&minding);
  for (watch_core core(plan); !minding.is_called();) {
    auto answer = client.request("GET", core.target());
    if (answer && answer->status == 200) {
      if (const auto parsed = parse_response("GET", core.target(), answer->body); !parsed)
        answer = unreadable_response("GET", core.target(), parsed.error().detail);
      // With a handler it is retried, like any other error.
      if (!answer && child.empty())
        return failed_request(with, "Error querying Consul agent", answer.error());
    }
    if (!answer && minding.is_called())
      break;
    const auto step = core.on_answer(answer_of(answer));
    if (!step.complaint.empty())
      with.err(step.complaint + "\n");
    if (step.news && child.empty()) {
      with.out(indented_json(step.news->json, "    ") + "\n");
      break;
    }
    if (step.news) {
      if (const auto code = tell_child(*step.news, child, by_shell, signals, with))
        return *code;
    }
    attention pause{.descriptors = minding.descriptors};
    pause.wait_at_most(step.pause);
    wait_for(-1, 0, pause);
  }
  const auto signal = signals.next();
  return signal ? exit_code_for_signal(*signal) : 0;
}

int watch(command_context& ctx) {
  watch_wishes wanted;
  wanted.add_flags(ctx.flags);
  if (const auto done = ctx.parse())
    return *done;
  if (wanted.type.empty())
    return ctx.usage_error("Watch type must be specified");
  auto plan = wanted.plan();
  if (!plan)
    return ctx.fail(plan.error().detail);
  plan->spans_datacenters = messages::is_source_list(ctx.client.datacenter());
  if (plan->spans_datacenters && wanted.type != "service" && wanted.type != "services")
    return ctx.usage_error("Only the types service and services take several datacenters");
  if (const auto agent = ctx.client.expect("GET", "/v1/agent/self"); !agent)
    return failed_request(ctx, "Error querying Consul agent", agent.error());
  return follow_news(ctx.client, *plan, ctx.flags.rest(), wanted.by_shell, ctx);
}

}  // namespace

std::vector<command> watch_commands() {
  return {
      {"watch", "Run a handler whenever data changes",
       syntax::strict("[options] -type=TYPE [HANDLER...]"),
       "Runs the handler with the current data, and again after each change. The handler gets the "
       "data as JSON on standard input and its index in CONSUL_INDEX. Changes that occur while it "
       "runs are coalesced. If it fails, the watch exits with 1. Without a handler, prints the "
       "current data and exits.\n\nSIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 stop the "
       "watch. The process group of a running handler gets the signal, and SIGKILL after 5 "
       "seconds.",
       "$0 watch -type=key -key=app/limit\n"
       "$0 watch -type=service -service=web -passingonly=true ./write-upstreams.sh",
       watch},
  };
}

}  // namespace troupe::gateway::cli
