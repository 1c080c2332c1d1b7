// timeline: what changed its state, when, and why.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <optional>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "gateway/cli/response_check.hpp"
#include "gateway/cli/table.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::TimelineEntry;
using namespace std::chrono_literals;
using std::chrono::nanoseconds;

constexpr auto path = "/v1/timeline";
constexpr std::uint64_t shown_by_default = 50;

// As in the agents' logs.
std::string time_of(const TimelineEntry& entry) {
  const auto at = std::chrono::floor<std::chrono::milliseconds>(nanoseconds(entry.time()));
  const auto second = std::chrono::floor<std::chrono::seconds>(at);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(second.count()),
                     (at - second).count());
}

// "12s", "5m", "3h12m", "2d5h".
std::string age_of(const TimelineEntry& entry, nanoseconds now) {
  const auto s = std::max<std::int64_t>((now - nanoseconds(entry.time())) / 1s, 0);
  if (s < 60)
    return fmt::format("{}s", s);
  if (s < 3600)
    return fmt::format("{}m", s / 60);
  return s < 86'400 ? fmt::format("{}h{}m", s / 3600, s / 60 % 60)
                    : fmt::format("{}d{}h", s / 86'400, s / 3600 % 24);
}

std::string timeline_table(const std::vector<TimelineEntry>& entries) {
  const nanoseconds now = std::chrono::system_clock::now().time_since_epoch();
  std::vector<std::vector<std::string>> rows{{"Time", "Ago", "What", "Why"}};
  for (const auto& each : entries)
    rows.push_back({time_of(each), age_of(each, now), what_happened(each),
                    messages::in_one_line(each.text())});
  return table(rows);
}

struct wishes {
  std::string since;
  std::vector<std::string> kinds;
  std::string node;
  std::string service;
  std::string check;
  std::optional<std::uint64_t> limit;
  bool follows = false;

  void add_flags(messages::go_flags& flags) {
    flags
        .add("since", &since,
             "Show only events since this duration ago or RFC 3339 time, such as 10m or "
             "2006-01-02T15:04:05Z.")
        .add("kind", &kinds,
             fmt::format("Show only events of this kind: {}. Can be repeated.",
                         fmt::join(messages::timeline_kinds::all, ", ")))
        .add("node", &node, "Show only events of this node.")
        .add("service", &service, "Show only events of this service.")
        .add("check", &check, "Show only events of the check with this ID.")
        .add("limit", &limit,
             "Show at most this many of the latest events. Default: 50, or no limit with -since.")
        .add("follow", &follows, "Stream new events until interrupted.");
  }

  api_client::parameters query() const {
    api_client::parameters query;
    for (const auto& kind : kinds)
      query.emplace_back("kind", kind);
    for (const auto& [name, value] : {std::pair{"since", &since}, std::pair{"node", &node},
                                      std::pair{"service", &service}, std::pair{"check", &check}}) {
      if (!value->empty())
        query.emplace_back(name, *value);
    }
    return query;
  }
};

void show_line(const TimelineEntry& entry, const command_context& ctx) {
  if (ctx.is_json())
    return ctx.out(messages::to_json(entry) + "\n");
  const auto why = messages::in_one_line(entry.text());
  ctx.out(fmt::format("{}  {}{}{}\n", time_of(entry), what_happened(entry), why.empty() ? "" : "  ",
                      why));
}

messages::result<void> show_event(std::string_view data, const command_context& ctx) {
  std::vector<TimelineEntry> entries;
  const auto parsed = parse_response("GET", path, data);
  if (const auto decoded = parsed ? decode_body(*parsed, entries) : parsed.error(); !decoded)
    return unreadable_response("GET", path, decoded.error().detail);
  for (const auto& entry : entries)
    show_line(entry, ctx);
  return {};
}

// Until the user ends it, which is no failure; or until the agent does.
int follow(const wishes& wanted, std::uint64_t known, const command_context& ctx) {
  auto query = wanted.query();
  query.emplace_back("stream", "");
  query.emplace_back("index", std::to_string(known));
  std::string unread;
  messages::result<void> shown;
  attention deadline;
  auto client = ctx.client;
  client.mind(&deadline);
  const auto take = [&](std::string_view piece) {
    unread += piece;
    for (auto end = unread.find('\n'); end != std::string::npos; end = unread.find('\n')) {
      constexpr std::string_view data = "data: ";
      const auto line = std::string_view(unread).substr(0, end);
      if (shown && line.starts_with(data))
        shown = show_event(line.substr(data.size()), ctx);
      if (!shown)
        deadline.until = attention::clock::now();
      unread.erase(0, end + 1);
    }
  };
  std::signal(SIGINT, [](int) { std::_Exit(0); });
  const auto ended = client.follow(path, query, take);
  std::signal(SIGINT, SIG_DFL);
  if (!shown || !ended)
    return failed_request(ctx, "Error following the timeline", (shown ? ended : shown).error());
  ctx.err("\nThe agent closed the event stream: it has stopped or crashed.\n");
  return 1;
}

int timeline(command_context& ctx) {
  wishes wanted;
  wanted.add_flags(ctx.flags);
  ctx.add_format_flag(
      "Output format: pretty or json. With -follow, json prints one object per line.");
  if (const auto done = ctx.parse())
    return *done;
  auto query = wanted.query();
  if (wanted.limit || wanted.since.empty())
    query.emplace_back("limit", std::to_string(wanted.limit.value_or(shown_by_default)));
  const auto answer = ctx.client.expect<std::vector<TimelineEntry>>("GET", path, query);
  if (!answer)
    return failed_request(ctx, "Error reading the timeline", answer.error());
  if (ctx.is_json() && !wanted.follows) {
    show_json(answer->body, ctx);
    return 0;
  }
  const auto& entries = answer->value;
  if (wanted.follows) {
    for (const auto& entry : entries)
      show_line(entry, ctx);
    return follow(wanted, entries.empty() ? 0 : entries.back().index(), ctx);
  }
  if (entries.empty())
    ctx.err("No events match.\n");
  else
    ctx.out(timeline_table(entries));
  return 0;
}

}  // namespace

std::vector<command> timeline_commands() {
  return {
      {"timeline", "Show recent state changes and their causes", syntax::lenient("[options]"),
       "Shows the latest state changes in a datacenter, oldest first: health checks, members, "
       "leader elections, servers, maintenance mode, invalidated sessions and peerings.",
       "$0 timeline -since=2h -service=web\n$0 timeline -kind=leader -kind=member -follow",
       timeline},
  };
}

}  // namespace troupe::gateway::cli
