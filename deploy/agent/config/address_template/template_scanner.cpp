#include "deploy/agent/config/address_template/template_scanner.hpp"

#include <algorithm>

#include "messages/text/ascii.hpp"

namespace troupe::agent::address_template {

namespace {

constexpr std::string_view blanks = " \t\r\n";

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || messages::is_digit(c);
}

bool is_blank(std::string_view text, std::size_t at) {
  return at < text.size() && blanks.find(text[at]) != std::string_view::npos;
}

std::string_view without_blanks_before(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

token illegal(std::string why) {
  return {token::kind::illegal, std::move(why)};
}

// What \c stands for; 0 for what addresses and patterns do not need.
char escaped(char c) {
  constexpr std::string_view names = "\"\\'ntr";
  constexpr std::string_view meanings = "\"\\'\n\t\r";
  const auto at = names.find(c);
  return at == std::string_view::npos ? '\0' : meanings[at];
}

}  // namespace

std::string template_scanner::text_before_action() {
  if (trims_next_)
    rest_ = without_blanks_before(rest_);
  trims_next_ = false;
  const auto begin = rest_.find("{{");
  in_action_ = begin != std::string_view::npos;
  auto text = rest_.substr(0, begin);
  rest_.remove_prefix(in_action_ ? begin + 2 : rest_.size());
  if (in_action_ && rest_.starts_with('-') && is_blank(rest_, 1)) {
    rest_.remove_prefix(2);
    text = text.substr(0, text.find_last_not_of(blanks) + 1);
  }
  return std::string(text);
}

token template_scanner::next() {
  const bool after_blank = is_blank(rest_, 0);
  rest_ = without_blanks_before(rest_);
  if (rest_.starts_with("/*")) {
    const auto end = rest_.find("*/");
    if (end == std::string_view::npos)
      return illegal("unclosed comment");
    rest_.remove_prefix(end + 2);
    return next();
  }
  if (rest_.empty())
    return illegal("unclosed action");
  trims_next_ = after_blank && rest_.starts_with("-}}");
  if (trims_next_ || rest_.starts_with("}}")) {
    rest_.remove_prefix(trims_next_ ? 3 : 2);
    return {};
  }
  const char first = rest_.front();
  if (first == '"')
    return quoted();
  if (first == '`')
    return raw();
  if (messages::is_digit(first) || first == '-' || first == '+')
    return number();
  const bool has_name = first == '$' || first == '.' || is_letter(first);
  const auto* const end =
      std::find_if_not(rest_.begin() + 1, has_name ? rest_.end() : rest_.begin() + 1, is_letter);
  std::string text(rest_.begin(), end);
  if (rest_.starts_with(":="))
    text = ":=";
  rest_.remove_prefix(text.size());
  if (first == '$')
    return {token::kind::variable, text};
  if (first == '.' && text.size() > 1)
    return {token::kind::field, text};
  if (has_name && first != '.')
    return {token::kind::word, text};
  constexpr std::string_view symbols = "|(),.";
  if (text != ":=" && symbols.find(first) == std::string_view::npos)
    return illegal("unexpected " + text + " in an action");
  return {token::kind::symbol, text};
}

token template_scanner::quoted() {
  std::string text;
  for (std::size_t at = 1; at < rest_.size() && rest_[at] != '\n'; ++at) {
    if (rest_[at] == '"') {
      rest_.remove_prefix(at + 1);
      return {token::kind::text, text};
    }
    char next = rest_[at];
    if (next == '\\') {
      next = ++at < rest_.size() ? escaped(rest_[at]) : '\0';
      if (next == '\0')
        return illegal("unknown escape in a quoted string");
    }
    text += next;
  }
  return illegal("unterminated quoted string");
}

token template_scanner::raw() {
  const auto end = rest_.find('`', 1);
  if (end == std::string_view::npos)
    return illegal("unterminated raw quoted string");
  const std::string text(rest_.substr(1, end - 1));
  rest_.remove_prefix(end + 1);
  return {token::kind::text, text};
}

token template_scanner::number() {
  const auto* const end = std::find_if_not(rest_.begin() + 1, rest_.end(), is_letter);
  const std::string text(rest_.begin(), end);
  rest_.remove_prefix(text.size());
  return {token::kind::number, text};
}

}  // namespace troupe::agent::address_template
