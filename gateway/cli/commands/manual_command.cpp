#include "gateway/cli/commands/manual_command.hpp"

#include <set>
#include <sstream>

#include "gateway/cli/command_context.hpp"
#include "gateway/ui/page.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

std::string anchor_of(std::string_view heading) {
  std::string anchor;
  for (const char c : messages::folded(heading)) {
    if (messages::is_alphanumeric(c) || c == '-' || c == '_' || c == ' ')
      anchor += c == ' ' ? '-' : c;
  }
  return anchor;
}

// With its subsections. Empty: there is none.
std::string manual_section(std::string_view page, std::string_view anchor) {
  std::istringstream lines{std::string(page)};
  std::string section;
  std::size_t level = 0;
  bool is_code = false;
  for (std::string line; std::getline(lines, line);) {
    is_code = is_code != line.starts_with("```");
    if (const auto depth = line.find_first_not_of('#');
        !is_code && depth > 0 && depth < line.size()) {
      if (depth <= level)
        break;
      if (level == 0 && anchor_of(line.substr(depth + 1)) == anchor)
        level = depth;
    }
    if (level > 0)
      section += line + "\n";
  }
  return section;
}

int print_manual(command_context& ctx) {
  if (const auto done = ctx.parse_without_client())
    return *done;
  const std::string wanted = ctx.flags.rest().empty() ? "README" : ctx.flags.rest().front();
  const auto name = wanted.substr(0, wanted.find('#'));
  const auto file = name.ends_with(".md") ? name : name + ".md";
  const auto page =
      ui::find_manual_page(file).value_or(ui::find_manual_page("reference/" + file).value_or(""));
  const auto text =
      name == wanted ? std::string(page) : manual_section(page, wanted.substr(name.size() + 1));
  if (text.empty())
    return ctx.fail("The manual has no " + messages::go_quote(wanted) + ". `" + ctx.program +
                    " manual` lists its pages.");
  ctx.out(text);
  return 0;
}

}  // namespace

std::vector<std::string> manual_pages() {
  const auto contents = ui::find_manual_page("README.md").value_or("");
  std::set<std::string> pages;
  for (auto end = contents.find(".md"); end != std::string_view::npos;
       end = contents.find(".md", end + 1)) {
    const auto start = contents.rfind('(', end) + 1;
    const std::string name(contents.substr(start, end - start));
    if (ui::find_manual_page(name + ".md"))
      pages.insert(name);
  }
  return {pages.begin(), pages.end()};
}

command manual_command() {
  return {"manual",
          "Print a page of the manual",
          syntax::strict("[PAGE[#SECTION]]"),
          "Prints a page or a section of the built-in manual, as Markdown. Without one, it prints "
          "the contents.",
          "$0 manual dns\n$0 manual recovery.md#quorum-loss",
          print_manual};
}

}  // namespace troupe::gateway::cli
