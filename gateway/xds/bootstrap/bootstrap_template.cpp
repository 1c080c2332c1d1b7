#include "gateway/xds/bootstrap/bootstrap_template.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include <fmt/format.h>

namespace troupe::gateway::xds {

namespace {

constexpr std::string_view template_blanks = " \t\r\n";

std::string_view without_leading_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(template_blanks), text.size()));
}

std::string_view without_trailing_blanks(std::string_view text) {
  return text.substr(0, text.find_last_not_of(template_blanks) + 1);
}

// A quoted string is one word, with its quotes.
std::vector<std::string_view> action_words(std::string_view action) {
  std::vector<std::string_view> words;
  for (action = without_leading_blanks(action); !action.empty();
       action = without_leading_blanks(action.substr(words.back().size()))) {
    const auto quote_end = action.front() == '"' ? action.find('"', 1) : 0;
    words.push_back(action.substr(0, action.find_first_of(template_blanks, quote_end)));
  }
  return words;
}

class template_run {
 public:
  explicit template_run(const template_values& values) : values_(values) {}

  void emit(std::string_view text) {
    if (std::ranges::all_of(branches_, &branch::is_active))
      output_ += text;
  }

  // False: the action is not supported, or out of place.
  bool act(std::span<const std::string_view> words) {
    if (words.empty())
      return false;
    if (words.front().starts_with("/*"))
      return words.back().ends_with("*/");
    if (words.front() == "if") {
      branches_.emplace_back();
      return enter_if(words.subspan(1));
    }
    if (words.front() == "else" && !branches_.empty()) {
      if (words.size() > 1)
        return words[1] == "if" && enter_if(words.subspan(2));
      enter(true);
      return true;
    }
    if (words.front() == "end" && words.size() == 1 && !branches_.empty()) {
      branches_.pop_back();
      return true;
    }
    const auto value = words.size() == 1 ? operand(words.front()) : std::nullopt;
    emit(value.value_or(""));
    return value.has_value();
  }

  bool is_complete() const { return branches_.empty(); }
  const std::string& output() const { return output_; }

 private:
  struct branch {
    bool is_active = false;
    bool was_taken = false;
  };

  void enter(bool condition) {
    auto& last = branches_.back();
    last.is_active = condition && !last.was_taken;
    last.was_taken = last.was_taken || condition;
  }

  bool enter_if(std::span<const std::string_view> words) {
    const auto last = words.empty() ? std::nullopt : operand(words.back());
    if (!last)
      return false;
    if (words.size() == 1 || (words.size() == 2 && words[0] == "not")) {
      enter(last->empty() == (words.size() == 2));
      return true;
    }
    const auto first = words.size() == 3 ? operand(words[1]) : std::nullopt;
    if (!first || (words[0] != "eq" && words[0] != "ne"))
      return false;
    enter((*first == *last) == (words[0] == "eq"));
    return true;
  }

  std::optional<std::string_view> operand(std::string_view word) const {
    if (word.size() > 1 && word.front() == '"' && word.back() == '"' &&
        word.find('\\') == std::string_view::npos)
      return word.substr(1, word.size() - 2);
    if (word.starts_with(".GRPC."))  // Consul embeds that struct, so both spellings work
      word.remove_prefix(std::string_view(".GRPC").size());
    const auto found = word.starts_with('.') ? values_.find(word.substr(1)) : values_.end();
    if (found == values_.end())
      return std::nullopt;
    return found->second;
  }

  const template_values& values_;
  std::vector<branch> branches_;
  std::string output_;
};

}  // namespace

messages::result<std::string> expand_bootstrap_template(std::string_view text,
                                                        const template_values& values) {
  using messages::errc;
  template_run run(values);
  for (auto open = text.find("{{"); open != std::string_view::npos; open = text.find("{{")) {
    const auto close = text.find("}}", open);
    if (close == std::string_view::npos)
      return messages::failure{errc::bad_request, "{{ is not closed"};
    const auto written = text.substr(open, close + 2 - open);
    auto action = written.substr(2, written.size() - 4);
    const bool trims_before = action.starts_with('-');
    action.remove_prefix(trims_before ? 1 : 0);
    const bool trims_after = action.ends_with('-');
    action.remove_suffix(trims_after ? 1 : 0);
    run.emit(trims_before ? without_trailing_blanks(text.substr(0, open)) : text.substr(0, open));
    if (!run.act(action_words(action)))
      return messages::failure{
          errc::bad_request,
          fmt::format("cannot evaluate {}: only Consul's variables and if, else, end, eq, ne and "
                      "not are supported",
                      written)};
    text.remove_prefix(close + 2);
    if (trims_after)
      text = without_leading_blanks(text);
  }
  if (!run.is_complete())
    return messages::failure{errc::bad_request, "an {{ if }} has no {{ end }}"};
  run.emit(text);
  return run.output();
}

}  // namespace troupe::gateway::xds
