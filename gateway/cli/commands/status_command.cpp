// status: the problem list, with an exit code as monitoring plugins have it.
#include <algorithm>
#include <array>
#include <chrono>
#include <set>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/manual_command.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "messages/catalog/timeline.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/problems/failure_patterns.pb.h"
#include "messages/problems/problems.pb.h"

namespace troupe::gateway::cli {

namespace {

using messages::in_one_line;

constexpr int unknown_exit = 3;
constexpr int detailed_by_default = 3;
constexpr int listed_by_default = 10;
constexpr std::size_t explained_services_max = 5;  // each costs a read of all its instances

int exit_code_of(const std::string& status) {
  constexpr std::array<std::string_view, unknown_exit> known{"ok", "warning", "critical"};
  return static_cast<int>(std::ranges::find(known, status) - known.begin());
}

std::string summary_of(const messages::ProblemList& list) {
  std::vector<std::string> views;
  for (const auto& source : list.sources())
    views.push_back(source.datacenter() +
                    (source.node().empty() ? "" : " as seen by " + source.node()));
  std::ranges::sort(views);
  std::vector<std::string> counts;
  for (const auto* severity : {"critical", "warning", "unknown", "maintenance"}) {
    if (list.counts().contains(severity))
      counts.push_back(fmt::format("{} {}", list.counts().at(severity), severity));
  }
  if (counts.empty())
    counts.emplace_back("no problems");
  constexpr std::array words{"OK", "WARNING", "CRITICAL", "UNKNOWN"};
  return in_one_line(fmt::format("{}: {} ({})",
                                 words.at(static_cast<std::size_t>(exit_code_of(list.status()))),
                                 fmt::join(counts, ", "), fmt::join(views, ", "))) +
         "\n";
}

// With the command that prints the page that it names.
std::string next_step_text(const messages::Problem& problem) {
  auto text = problem.next_step();
  const auto& page = problem.manual();
  if (const auto at = text.rfind(page); !page.empty() && at != std::string::npos)
    text.replace(at, page.size(), "`troupe manual " + page + "`");
  return text;
}

std::string labelled_line(std::string_view label, const std::string& text) {
  return text.empty() ? "" : fmt::format("{:<12} {}\n", label, in_one_line(text));
}

std::string problem_text(const messages::Problem& problem, bool with_datacenter, bool is_detailed) {
  auto head =
      labelled_line(problem.severity(), (with_datacenter ? problem.datacenter() + ": " : "") +
                                            problem.title() + ". " + problem.impact());
  if (!is_detailed)
    return head;
  const std::time_t since = std::chrono::nanoseconds(problem.since()) / std::chrono::seconds(1);
  return head + labelled_line("  cause", problem.detail()) +
         labelled_line("  since", fmt::format("{:%FT%TZ}", fmt::gmtime(since))) +
         labelled_line("  next",
                       problem.runbook().empty() ? next_step_text(problem) : problem.runbook());
}

// Each service's patterns, at its first problem.
class pattern_reader {
 public:
  explicit pattern_reader(const api_client& client) : client_(client.quiet()) {}

  std::string text_for(const messages::Problem& problem, bool with_datacenter) {
    if (has_failed_ || problem.services().empty() || problem.severity() == "maintenance" ||
        read_.size() >= explained_services_max)
      return {};
    const auto& service = problem.services(0).name();
    if (!read_.emplace(problem.datacenter(), service).second)
      return {};
    // The first value of a parameter counts, so this overrides -datacenter='*'.
    const auto response = client_.expect<messages::FailurePatterns>(
        "GET", "/v1/health/patterns/" + escape(service, false),
        {{"dc", problem.datacenter()}, {"stale", ""}});
    // As from an older agent, or in an outage. The list is complete without them, and must not
    // wait.
    has_failed_ = !response;
    if (has_failed_)
      return {};
    const auto subject = (with_datacenter ? problem.datacenter() + ": " : "") + service;
    std::string text;
    for (const auto& pattern : response->value.patterns())
      text += labelled_line("  pattern", subject + ": " + pattern.text());
    return text;
  }

 private:
  api_client client_;
  std::set<std::pair<std::string, std::string>> read_;
  bool has_failed_ = false;
};

void show(const messages::ProblemList& list, bool shows_all, command_context& ctx) {
  pattern_reader patterns(ctx.client);
  auto text = summary_of(list) + (list.problems().empty() ? "" : "\n");
  const auto shown =
      shows_all ? list.problems_size() : std::min(list.problems_size(), listed_by_default);
  for (int i = 0; i < shown; ++i) {
    text += problem_text(list.problems(i), list.sources_size() > 1,
                         shows_all || i < detailed_by_default);
    text += patterns.text_for(list.problems(i), list.sources_size() > 1);
  }
  if (const auto more = list.problems_size() - shown + list.omitted(); more > 0)
    text += fmt::format("and {} more\n", more);
  if (!shows_all && list.problems_size() > detailed_by_default)
    text += "Use -detailed for the whole list.\n";
  ctx.out(text);
}

int status(command_context& ctx) {
  bool is_detailed = false;
  ctx.flags.add("detailed", &is_detailed, "Show every problem with its start time and next step.");
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done == 0 ? 0 : unknown_exit;
  const auto response = ctx.client.expect<messages::ProblemList>("GET", "/v1/status/problems");
  if (!response) {
    failed_request(ctx, "Error reading the problem list", response.error());
    return unknown_exit;
  }
  if (ctx.is_json())
    show_json(std::string_view(response->body), ctx);
  else
    show(response->value, is_detailed, ctx);
  return exit_code_of(response->value.status());
}

}  // namespace

std::vector<command> status_commands() {
  return {
      {"status", "Show whether anything is wrong", syntax::strict("[options]"),
       "Lists the problems of a datacenter, or of all with -datacenter='*', worst first. Exits "
       "with "
       "0 if all is well, 1 for warnings, 2 for critical problems and 3 if the status is unknown.",
       "$0 status\n$0 status -datacenter='*' -format=json", status},
      manual_command(),
  };
}

}  // namespace troupe::gateway::cli
