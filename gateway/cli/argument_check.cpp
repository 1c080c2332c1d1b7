#include "gateway/cli/argument_check.hpp"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

// A long word may be a token or a key, and standard error often goes to a log.
std::string abridged_word(const std::string& word) {
  constexpr std::size_t whole_max = 20;
  constexpr std::size_t start_size = 8;
  const auto name_size = word.starts_with('-') ? word.find('=') : std::string::npos;
  if (name_size != std::string::npos)
    return messages::go_quote(word.substr(0, name_size) + "=...");
  return messages::go_quote(word.size() > whole_max ? word.substr(0, start_size) + "..." : word);
}

class argument_checker {
 public:
  argument_checker(const syntax& form, split_line& line)
      : form_(form),
        line_(line),
        is_strict_(!form.is_lenient || std::ranges::any_of(form.writing_flags, [&line](auto name) {
          return line.has(name);
        })) {}

  std::vector<argument_problem> run() && {
    check_options();
    std::vector<split_line::argument> accepted;
    for (const auto& each : line_.arguments) {
      const bool fits = accepted.size() < form_.most || (form_.passes_rest && each.is_escaped);
      if (is_detached_boolean(each))
        report_boolean(each);
      else if (!fits)
        report_surplus(each);
      else
        accepted.push_back(each);
    }
    line_.arguments = std::move(accepted);
    check_accepted();
    return std::move(problems_);
  }

 private:
  void check_options() {
    problems_ = flags_taken_as_values(line_, is_strict_);
    std::map<std::string_view, std::optional<std::string>> values;
    for (const auto& each : line_.options) {
      const auto name = each.declared->name;
      // Wrappers commonly set the shared flags, for their callers to override.
      if (each.declared->is_repeatable || !each.declared->heading.empty())
        continue;
      if (values.try_emplace(name, each.value()).first->second != each.value())
        problems_.push_back({false, fmt::format("only the last value of -{} is used", name)});
    }
  }

  // "-flag false". Where arguments are allowed, "1" or "t" is likelier to be one, as is a lone
  // word.
  bool is_detached_boolean(const split_line::argument& given) const {
    if (!given.follows || given.follows->value())
      return false;
    if (form_.most == 0)
      return messages::parse_go_bool(given.word).has_value();
    return line_.arguments.size() > 1 && (given.word == "true" || given.word == "false");
  }

  void report_boolean(const split_line::argument& given) {
    const auto name = given.follows->declared->name;
    const bool changes_nothing = form_.most == 0 && messages::parse_go_bool(given.word) == true;
    problems_.push_back({is_strict_ && !changes_nothing,
                         fmt::format("\"{}\" is not read as the value of -{}", given.word, name),
                         fmt::format("Write -{}={}.", name, given.word)});
  }

  void report_surplus(const split_line::argument& given) {
    // A script's "$OPTIONS" may be empty.
    const bool is_error = is_strict_ && (form_.most > 0 || !given.word.empty());
    problems_.push_back({is_error,
                         fmt::format("{} argument {}", is_error ? "unexpected" : "ignoring the",
                                     abridged_word(given.word)),
                         given.word.empty() || !problems_.empty() ? "" : suggestion_for(given)});
  }

  std::string suggestion_for(const split_line::argument& surplus) const {
    if (form_.passes_rest)
      return "Options for the other program go after --.";
    for (const auto& each : line_.arguments) {
      if (line_.flag_of(each.word))
        return "Put options before the arguments.";
    }
    if (form_.ends_with_text)
      return fmt::format("If {} has several words, put it in quotes.",
                         form_.name_at(form_.most - 1));
    for (const auto& each : line_.arguments) {
      if (each.follows && each.follows->value() && each.follows->declared->heading.empty())
        return fmt::format("If the value of -{} has several words, put it in quotes.",
                           each.follows->declared->name);
    }
    if (const auto meant = line_.flag_of("-" + surplus.word))
      return fmt::format("Did you mean -{}?", meant->name);
    if (surplus.word.find(':') != std::string::npos && line_.flag_of("-address"))
      return "Is it the value of -address?";
    for (const std::string name : {"service", "name", "accessor-id", "id"}) {
      if (form_.most == 0 && line_.flag_of("-" + name))
        return line_.has(name) ? "" : fmt::format("Is it the value of -{}?", name);
    }
    return {};
  }

  void check_accepted() {
    const auto& given = line_.arguments;
    // `lock` takes an empty prefix.
    const bool starts_empty =
        form_.least > 0 && !form_.is_repeatable() && !given.empty() && given.front().word.empty();
    if (starts_empty || given.size() < form_.least)
      problems_.push_back({true, fmt::format("missing {} argument",
                                             form_.name_at(starts_empty ? 0 : given.size()))});
    if (given.size() == 1 && given[0].follows && !given[0].follows->value() &&
        (given[0].word == "true" || given[0].word == "false"))
      problems_.push_back({false,
                           fmt::format("\"{}\" is read as {}", given[0].word, form_.name_at(0)),
                           fmt::format("To set the option, write -{}={}.",
                                       given[0].follows->declared->name, given[0].word)});
    if (form_.ends_with_text && given.size() > 1 && !given[1].is_escaped &&
        !form_.name_at(1).empty() && line_.flag_of(given[1].word))
      problems_.push_back(
          {false, fmt::format("{} is read as {}", abridged_word(given[1].word), form_.name_at(1)),
           "Put options before the arguments."});
  }

  const syntax& form_;
  split_line& line_;
  const bool is_strict_;
  std::vector<argument_problem> problems_;
};

}  // namespace

std::vector<argument_problem> flags_taken_as_values(const split_line& line, bool is_error) {
  std::vector<argument_problem> problems;
  for (const auto& each : line.options) {
    const auto value = each.next_word.value_or("");
    const auto taken = line.flag_of(value);
    if (taken && value.find(' ') == std::string::npos)  // else it is quoted text
      problems.push_back({is_error,
                          fmt::format("-{} has no value, and would take -{} as one",
                                      each.declared->name, taken->name),
                          fmt::format("Write -{}=VALUE.", each.declared->name)});
  }
  return problems;
}

std::vector<argument_problem> check_arguments(const syntax& form, split_line& line) {
  return argument_checker(form, line).run();
}

}  // namespace troupe::gateway::cli
