#include "gateway/cli/split_line.hpp"

#include <algorithm>

namespace troupe::gateway::cli {

namespace {

// Empty: the word has no flag's form.
std::string_view flag_name_in(std::string_view word) {
  if (!word.starts_with('-'))
    return {};
  word.remove_prefix(word.starts_with("--") ? 2 : 1);
  return word.substr(0, word.find('='));
}

}  // namespace

std::optional<std::string> split_line::option::value() const {
  const auto equals = word.find('=');
  return equals == std::string::npos ? next_word : word.substr(equals + 1);
}

split_line::split_line(const syntax& form, const messages::go_flags& flags,
                       const std::vector<std::string>& words)
    : flags_(flags.describe()) {
  bool is_escaped = false;
  std::optional<option> previous;
  for (auto at = words.begin(); at != words.end(); ++at) {
    const bool takes_options = !is_escaped && (arguments.empty() || !form.ends_with_text);
    if (takes_options && *at == "--") {
      is_escaped = true;
      previous.reset();
    } else if (takes_options && is_option(form, *at)) {
      auto& added = options.emplace_back(option{*at, flag_of(*at)});
      if (added.declared && added.is_invalid() && at + 1 != words.end())
        added.next_word = *++at;
      if (added.is_invalid())
        return;
      previous = added;
    } else {
      arguments.push_back({*at, previous, is_escaped});
      previous.reset();
    }
  }
}

bool split_line::is_option(const syntax& form, const std::string& word) const {
  if (word.size() < 2 || word[0] != '-')
    return false;
  const auto name = flag_name_in(word);
  // An unknown flag is an argument if one more fits, and otherwise a typing error.
  return arguments.empty() || flag_of(word) || name == "h" || name == "help" ||
         (arguments.size() == form.most && !form.is_lenient);
}

std::optional<split_line::flag> split_line::flag_of(std::string_view word) const {
  const auto found = std::ranges::find(flags_, flag_name_in(word), &flag::name);
  return found == flags_.end() ? std::nullopt : std::optional(*found);
}

bool split_line::has(std::string_view flag_name) const {
  return std::ranges::any_of(
      options, [&](const option& each) { return flag_name_in(each.word) == flag_name; });
}

std::vector<std::string> split_line::in_go_order() const {
  std::vector<std::string> words;
  for (const auto& each : options) {
    words.push_back(each.word);
    if (each.next_word)
      words.push_back(*each.next_word);
    if (each.is_invalid())
      return words;
  }
  words.emplace_back("--");
  for (const auto& each : arguments)
    words.push_back(each.word);
  return words;
}

}  // namespace troupe::gateway::cli
