#include "deploy/agent/migrate/findings.hpp"

#include <array>
#include <filesystem>

#include <boost/algorithm/string/replace.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "gateway/cli/output_format.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent::migrate {

void findings::add(const finding& what, const std::string& subject) {
  constexpr std::size_t subjects_shown = 20;
  auto& [first, count] = all_[what];
  if (!subject.empty() && ++count <= subjects_shown)
    first.push_back(subject);
}

void findings::add_warnings(const findings& others, const finding& as) {
  for (const auto& [what, of] : others.all_)
    all_[{severity::warning, as.topic, as.text + what.text, as.remedy}] = of;
}

void findings::drop_notes() {
  std::erase_if(all_, [](const auto& each) { return each.first.level == severity::note; });
}

bool findings::blocks(const std::string& topic) const {
  return std::ranges::any_of(all_, [&](const auto& each) {
    return each.first.level == severity::blocker && each.first.topic == topic;
  });
}

bool findings::is_ready() const {
  return all_.empty() || all_.begin()->first.level > severity::unchecked;
}

std::string findings::render(const char* scope, const char* goal, boost::json::array& list) const {
  constexpr std::array names{"blocker", "unchecked", "warning", "note"};
  std::array<int, names.size()> totals{};
  std::string text;
  for (const auto& [what, of] : all_) {
    const auto level = static_cast<std::size_t>(what.level);
    ++totals.at(level);
    list.push_back(
        boost::json::object{{"Severity", names.at(level)},
                            {"Scope", scope},
                            {"Topic", what.topic},
                            {"Message", what.text},
                            {"Remedy", what.remedy},
                            {"Subjects", boost::json::array(of.first.begin(), of.first.end())},
                            {"Count", of.count}});
    text += fmt::format("[{}] {}: {}\n", names.at(level), what.topic, what.text);
    for (const auto& subject : of.first)
      text += "    " + messages::go_quote(subject) + "\n";
    if (of.count > of.first.size())
      text += fmt::format("    and {} more\n", of.count - of.first.size());
    text += "  Remedy: " + what.remedy + "\n\n";
  }
  return fmt::format("{}{} to {}. Blockers: {}, not checked: {}, warnings: {}\n", text,
                     is_ready() ? "Ready" : "Not ready", goal, totals[0], totals[1], totals[2]);
}

void findings::show(boost::json::object report, const std::string& text, bool as_json,
                    const gateway::cli::terminal& with) const {
  report["Stage"] = boost::json::array(stage.begin(), stage.end());
  report["NextStep"] = next_step;
  if (as_json)
    return gateway::cli::show_json(boost::json::value(std::move(report)), with);
  if (!stage.empty())
    with.out(fmt::format("{}\n\n", fmt::join(stage, "\n")));
  with.out(text);
}

void findings::print(bool as_json, const gateway::cli::terminal& with, const char* goal) const {
  boost::json::array list;
  auto text = render("datacenter", goal, list);
  if (!next_step.empty())
    text += fmt::format("\nNext step{}: {}\n", is_ready() ? "" : ", once it is ready", next_step);
  show({{"Ready", is_ready()}, {"Findings", list}}, text, as_json, with);
}

gateway::cli::api_client with_flags(const gateway::cli::api_client& client,
                                    const std::vector<std::string>& flags) {
  gateway::cli::api_client changed;
  messages::go_flags parser;
  changed.add_flags(parser);
  changed = client;
  messages::ensure(parser.parse(flags).has_value());
  return changed;
}

void findings::print_for_host(const findings& datacenter, const std::vector<std::string>& paths,
                              bool as_json, const gateway::cli::terminal& with) const {
  boost::json::array list;
  const auto own = render("host", "switch this host", list);
  const auto later = datacenter.render("datacenter", "move the servers", list);
  datacenter.show(
      {{"Ready", is_ready()}, {"DatacenterReady", datacenter.is_ready()}, {"Findings", list}},
      fmt::format("== Later, to move the servers (this host can switch before)\n\n{}\n"
                  "== This host, under Consul's servers\n\n{}",
                  later, own),
      as_json, with);
  if (as_json || (!all_.empty() && all_.begin()->first.level == severity::blocker))
    return;
  std::string flags;
  for (std::error_code ignored; const auto& path : paths)
    flags += fmt::format(" -config-{}='{}'",
                         std::filesystem::is_directory(path, ignored) ? "dir" : "file",
                         boost::algorithm::replace_all_copy(path, "'", R"('\'')"));
  with.out(
      fmt::format("\nRun `troupe migrate switch` as root. Without systemd, as the agent's user, "
                  "with its PID and its other flags:\n"
                  "  Switch:   kill -KILL PID; troupe agent{0}\n"
                  "  Go back:  kill -KILL PID; consul agent{0}\n",
                  flags));
}

}  // namespace troupe::agent::migrate
