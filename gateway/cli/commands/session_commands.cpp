// session create, read, list, renew, destroy: what locks are held by.
#include <optional>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/table.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/session/session.pb.h"

namespace troupe::gateway::cli {

namespace {

using messages::Session;

std::optional<int> parse_session_flags(command_context& ctx) {
  ctx.add_format_flag();
  return ctx.parse();
}

int print_session_result(const command_context& ctx, std::string_view json, std::string_view text) {
  if (ctx.is_json())
    show_json(json, ctx);
  else
    ctx.out(text);
  return 0;
}

std::string or_dash(const std::string& text) {
  return text.empty() ? "-" : text;
}

std::string delay_of(const Session& session) {
  return messages::to_go_duration(std::chrono::nanoseconds(session.lock_delay()));
}

std::string details_of_session(const Session& session) {
  std::string checks = fmt::format("{}", fmt::join(session.node_checks(), ", "));
  for (const auto& each : session.service_checks())
    checks += (checks.empty() ? "" : ", ") + each.id();
  return table({{"ID", session.id()},
                {"Name", or_dash(session.name())},
                {"Node", session.node()},
                {"TTL", or_dash(session.ttl())},
                {"Lock delay", delay_of(session)},
                {"Behavior", session.behavior()},
                {"Checks", or_dash(checks)}});
}

int create_session(command_context& ctx) {
  std::string name;
  std::string node;
  std::string ttl;
  std::string delay;
  std::string behavior;
  std::vector<std::string> checks;
  std::vector<std::string> service_checks;
  ctx.flags.add("name", &name, "Human-readable name of the session.")
      .add("node", &node, "Node that the session belongs to. Default: the agent's node.")
      .add("ttl", &ttl,
           "Invalidate the session unless it is renewed within this time, such as 30s. Default: no "
           "TTL.")
      .add("lock-delay", &delay,
           "Time after invalidation during which the session's locks cannot be acquired. Default: "
           "15s.")
      .add("behavior", &behavior,
           "What happens to locked keys when the session is invalidated: release or delete. "
           "Default: release.")
      .add("check", &checks,
           "ID of a node check whose failure invalidates the session. Can be repeated. Default: "
           "serfHealth.")
      .add("service-check", &service_checks,
           "ID of a service check whose failure invalidates the session. Can be repeated.");
  if (const auto done = parse_session_flags(ctx))
    return *done;
  boost::json::object body;
  for (const auto& [field, value] :
       {std::pair{"Name", &name}, std::pair{"Node", &node}, std::pair{"TTL", &ttl},
        std::pair{"LockDelay", &delay}, std::pair{"Behavior", &behavior}}) {
    if (!value->empty())
      body[field] = *value;
  }
  if (!checks.empty())
    body["NodeChecks"] = boost::json::array(checks.begin(), checks.end());
  for (const auto& each : service_checks) {
    auto& all = body["ServiceChecks"];
    (all.is_array() ? all.as_array() : all.emplace_array())
        .push_back(boost::json::object{{"ID", each}});
  }
  const auto made =
      ctx.client.expect<json_object>("PUT", "/v1/session/create", {}, boost::json::serialize(body));
  if (!made)
    return failed_request(ctx, "Error creating session", made.error());
  return print_session_result(ctx, made->body, text_at(made->value, "ID") + "\n");
}

int read_session(command_context& ctx) {
  if (const auto done = parse_session_flags(ctx))
    return *done;
  const auto answer = ctx.client.expect<std::vector<Session>>(
      "GET", "/v1/session/info/" + escape(ctx.flags.rest().front(), false));
  if (!answer)
    return failed_request(ctx, "Error reading session", answer.error());
  const auto& found = answer->value;
  if (found.empty())
    return wrong_usage(ctx, "No session exists with the ID: " + ctx.flags.rest().front());
  return print_session_result(ctx, messages::to_json(found.front()),
                              details_of_session(found.front()));
}

int list_sessions(command_context& ctx) {
  std::string node;
  ctx.flags.add("node", &node, "List only the sessions of this node.");
  if (const auto done = parse_session_flags(ctx))
    return *done;
  const auto answer = ctx.client.expect<std::vector<Session>>(
      "GET", node.empty() ? "/v1/session/list" : "/v1/session/node/" + escape(node, false));
  if (!answer)
    return failed_request(ctx, "Error listing sessions", answer.error());
  std::vector<std::vector<std::string>> rows{
      {"ID", "Node", "TTL", "Lock delay", "Behavior", "Name"}};
  for (const auto& each : answer->value)
    rows.push_back({each.id(), each.node(), or_dash(each.ttl()), delay_of(each), each.behavior(),
                    or_dash(each.name())});
  return print_session_result(ctx, answer->body, rows.size() == 1 ? "" : table(rows));
}

int renew_session(command_context& ctx) {
  if (const auto done = parse_session_flags(ctx))
    return *done;
  const auto answer =
      ctx.client.expect("PUT", "/v1/session/renew/" + escape(ctx.flags.rest().front(), false));
  if (!answer)
    return failed_request(ctx, "Error renewing session", answer.error());
  return print_session_result(ctx, answer->body,
                              "Session renewed: " + ctx.flags.rest().front() + "\n");
}

int destroy_session(command_context& ctx) {
  if (const auto done = parse_session_flags(ctx))
    return *done;
  const auto answer =
      ctx.client.expect("PUT", "/v1/session/destroy/" + escape(ctx.flags.rest().front(), false));
  if (!answer)
    return failed_request(ctx, "Error destroying session", answer.error());
  return print_session_result(ctx, answer->body,
                              "Session destroyed: " + ctx.flags.rest().front() + "\n");
}

}  // namespace

std::vector<command> session_commands() {
  return {
      {"session create", "Create a session", syntax::strict("[options]"),
       "Creates a session and prints its ID, for use with `$0 kv put -acquire`. Its locks are "
       "released when it is invalidated.",
       "$0 session create -name=import -ttl=30s", create_session},
      {"session read", "Show a session", syntax::strict("[options] ID"),
       "Shows a session's node, TTL, lock delay, behavior and checks.",
       "$0 session read 0f5a4c56-9b3e-4a0b-8f1c-2d6b7e1a9c33", read_session},
      {"session list", "List sessions", syntax::strict("[options]"),
       "Lists the sessions in a datacenter.", "$0 session list -node=web-1", list_sessions},
      {"session renew", "Renew a session", syntax::strict("[options] ID"),
       "Resets the TTL of a session.", "$0 session renew 0f5a4c56-9b3e-4a0b-8f1c-2d6b7e1a9c33",
       renew_session},
      {"session destroy", "Destroy a session", syntax::strict("[options] ID"),
       "Destroys a session. Its locks can be acquired again after the lock delay.",
       "$0 session destroy 0f5a4c56-9b3e-4a0b-8f1c-2d6b7e1a9c33", destroy_session},
  };
}

}  // namespace troupe::gateway::cli
