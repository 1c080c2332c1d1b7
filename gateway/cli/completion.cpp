#include "gateway/cli/completion.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>

#include "gateway/cli/command_table.hpp"
#include "gateway/cli/name_completion.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::gateway::cli {

namespace {

struct typed_line {
  std::vector<std::string> words;  // behind the program's name, before the last
  std::string last;                // as far as it is typed
};

typed_line split(std::string_view line) {
  typed_line typed;
  std::istringstream in{std::string(line)};
  for (std::string word; in >> word;)
    typed.words.push_back(std::move(word));
  if (!typed.words.empty())
    typed.words.erase(typed.words.begin());
  if (!typed.words.empty() && !line.ends_with(' ')) {
    typed.last = std::move(typed.words.back());
    typed.words.pop_back();
  }
  return typed;
}

// `words` follow the command's name.
std::vector<std::string> candidates_of(const command& what, const std::vector<std::string>& words,
                                       const std::string& last, const terminal& with) {
  std::vector<std::string> names;
  terminal looking = with;
  looking.see_flags = [&](const messages::go_flags& flags) {
    if (!last.starts_with('-') || last.find('=') != std::string::npos) {
      names = names_for(what, flags, words, last);
      return;
    }
    // -name= would need the shell to add no blank.
    names = {"-help"};
    for (const auto& each : flags.describe())
      names.push_back("-" + std::string(each.name));
  };
  what.run({}, looking);
  std::sort(names.begin(), names.end());
  return names;
}

std::vector<std::string> candidates(const std::vector<command>& commands, const typed_line& typed,
                                    const terminal& with) {
  auto words = typed.words;
  const bool is_help = !words.empty() && words.front() == "help" && !typed.last.starts_with('-');
  if (is_help)
    words.erase(words.begin());
  const auto found = find_command(commands, words);
  words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(found.words));
  if (found.what != nullptr && !is_help)
    return candidates_of(*found.what, words, typed.last, with);
  if (found.what != nullptr || !words.empty())
    return {};
  if (found.words > 0 && typed.last.starts_with('-'))
    return {"-help"};
  if (typed.last.starts_with('-'))
    return {"-autocomplete-install", "-autocomplete-uninstall", "-help", "-version"};
  const auto next = words_behind(commands, found.name);
  return {next.begin(), next.end()};
}

}  // namespace

std::string_view before_cursor(std::string_view line, const char* point) {
  const std::string_view digits = point == nullptr ? "" : point;
  std::size_t characters = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), characters).ec != std::errc())
    return line;
  std::size_t end = 0;
  for (; characters > 0 && end < line.size(); --characters)
    end += std::max<std::size_t>(1, messages::first_utf8_character(line.substr(end)).length_bytes);
  return line.substr(0, end);
}

int complete(std::string_view line, std::vector<command> own, const terminal& with,
             std::optional<std::string_view> replaced) {
  auto typed = split(line);
  const auto kept =
      replaced && typed.last.ends_with(*replaced) ? typed.last.size() - replaced->size() : 0;
  // Two dashes are as good as one.
  const std::string dash = typed.last.starts_with("--") ? "-" : "";
  typed.last.erase(0, dash.size());
  for (const auto& each : candidates(all_commands(std::move(own)), typed, with)) {
    if (each.starts_with(typed.last))
      with.out((dash + each).substr(kept) + '\n');
  }
  return 0;
}

}  // namespace troupe::gateway::cli
