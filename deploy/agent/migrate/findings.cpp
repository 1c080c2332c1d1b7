#include "deploy/agent/migrate/findings.hpp"

#include <array>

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

bool findings::is_ready() const {
  return all_.empty() || all_.begin()->first.level > severity::unchecked;
}

void findings::print(bool as_json, const gateway::cli::terminal& with) const {
  constexpr std::array names{"blocker", "unchecked", "warning", "note"};
  std::array<int, names.size()> totals{};
  boost::json::array list;
  std::string text;
  for (const auto& [what, of] : all_) {
    const auto level = static_cast<std::size_t>(what.level);
    ++totals.at(level);
    list.push_back(
        boost::json::object{{"Severity", names.at(level)},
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
  if (as_json)
    return gateway::cli::show_json(
        boost::json::value(boost::json::object{{"Ready", is_ready()}, {"Findings", list}}), with);
  with.out(fmt::format("{}{}. Blockers: {}, not checked: {}, warnings: {}\n", text,
                       is_ready() ? "Ready to migrate" : "Not ready to migrate", totals[0],
                       totals[1], totals[2]));
}

}  // namespace troupe::agent::migrate
