#include "messages/go_compat/go_template.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::messages::go_template {

namespace {

constexpr int depth_max = 100;
constexpr int iterations_max = 10'000;
constexpr std::size_t object_bytes = 128;  // an estimate
constexpr std::string_view blanks = " \t\r\n";

std::string_view skip_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(blanks), text.size()));
}

bool is_name_character(char c) {
  return is_alphanumeric(c) || c == '_';
}

// Exceeds the text's size if a quote is not closed.
std::size_t token_size(std::string_view text) {
  for (const std::string_view symbol : {"-}}", "}}", ":="}) {
    if (text.starts_with(symbol))
      return symbol.size();
  }
  const char first = text.front();
  std::size_t size = 1;
  if (first == '"' || first == '`') {
    while (size < text.size() && text[size] != first)
      size += first == '"' && text[size] == '\\' ? 2 : 1;
    return size + 1;
  }
  if (is_name_character(first) || first == '$' || first == '.' || first == '-' || first == '+') {
    while (size < text.size() &&
           (is_name_character(text[size]) || (first == '.' && text[size] == '.')))
      ++size;
  }
  return size;
}

// Evaluates while it parses, and reads the body of a range again for each item. A null `dot` marks
// a branch that is not taken, which is only parsed. The first error empties the input.
class interpreter {
 public:
  interpreter(std::string_view text, const environment& with)
      : with_(with), rest_(text), budget_(bytes_max + text.size()), variables_{{"$", with.dot}} {}

  result<std::string> run() {
    body(&with_.dot);
    if (!token_.empty())
      fail("unexpected {{ " + std::string(token_) + " }}");
    return status_ ? result<std::string>(std::move(out_)) : status_.error();
  }

 private:
  using variable = std::pair<std::string_view, value>;

  value fail(std::string why) {
    if (status_)
      status_ = failure{errc::bad_request, std::move(why)};
    rest_ = token_ = {};
    return {};
  }

  value unexpected(std::string_view token) {
    return fail("unexpected " + go_quote(token) + " in an action");
  }

  void spend(std::size_t bytes) {
    if (bytes > budget_)
      fail("template evaluation exceeded the size limit");
    budget_ -= std::min(bytes, budget_);
  }

  value counted(result<value> made) {
    if (!made)
      return fail(made.error().detail);
    if (const auto* text = std::get_if<std::string>(&*made))
      spend(text->size());
    else if (const auto* list = std::get_if<objects>(&*made))
      spend(list->size() * object_bytes);
    return *std::move(made);
  }

  // -- tokens

  // Returns the token that it leaves.
  std::string_view advance() {
    const auto left = token_;
    rest_ = skip_blanks(rest_);
    while (rest_.starts_with("/*")) {
      if (const auto end = rest_.find("*/"); end == std::string_view::npos)
        fail("unclosed comment");
      else
        rest_ = skip_blanks(rest_.substr(end + 2));
    }
    const auto size = rest_.empty() ? 1 : token_size(rest_);
    if (size > rest_.size())
      fail(rest_.empty() ? "unclosed action" : "unterminated quoted string");
    token_ = rest_.substr(0, size);
    rest_.remove_prefix(token_.size());
    return left;
  }

  bool take(std::string_view token) { return token_ == token && !advance().empty(); }
  bool at_close() const { return token_.empty() || token_ == "}}" || token_ == "-}}"; }
  bool at_command_end() const { return at_close() || token_ == "|" || token_ == ")"; }
  bool at_block() const { return token_ == "if" || token_ == "with" || token_ == "range"; }
  bool at_function() const {
    return !token_.empty() && is_name_character(token_[0]) && !is_digit(token_[0]) &&
           token_ != "true" && token_ != "false";
  }

  // Closes the current action, copies the text after it, and opens the next one if there is any.
  bool next_action(bool is_taken) {
    if (!at_close())
      unexpected(token_);
    if (std::exchange(token_, {}) == "-}}")
      rest_ = skip_blanks(rest_);
    const auto open = rest_.find("{{");
    auto text = rest_.substr(0, open);
    rest_.remove_prefix(std::min(text.size() + 2, rest_.size()));
    if (with_.is_foreign != nullptr && open != std::string_view::npos) {
      const auto action = rest_.substr(0, rest_.find("}}"));
      if (with_.is_foreign(action)) {
        rest_.remove_prefix(action.size());
        if (is_taken)
          unexpected(action);
      }
    }
    if (rest_.size() > 1 && rest_[0] == '-' && !is_digit(rest_[1])) {
      rest_.remove_prefix(1);
      text = text.substr(0, text.find_last_not_of(blanks) + 1);
    }
    if (is_taken)
      emit(text);
    if (open != std::string_view::npos)
      advance();
    return !token_.empty();
  }

  // -- actions

  void emit(std::string_view text) {
    spend(text.size());
    out_ += text;
  }

  void print(const value& what) {
    if (const auto* text = std::get_if<std::string>(&what))
      emit(*text);
    else if (const auto* number = std::get_if<std::int64_t>(&what))
      emit(std::to_string(*number));
    else if (const auto* flag = std::get_if<bool>(&what))
      emit(*flag ? "true" : "false");
    else
      fail(with_.print_error);
  }

  // Up to the end of the template, or to the `else` or `end` of the enclosing block.
  void body(const value* dot) {
    const auto scope = variables_.size();
    while (next_action(dot != nullptr) && token_ != "else" && token_ != "end") {
      if (at_block()) {
        block(dot);
      } else if (!at_close()) {
        const auto names = declaration(1);
        auto made = pipeline(dot);
        if (!names.empty())
          variables_.emplace_back(names[0], std::move(made));
        else if (dot != nullptr)
          print(made);
      }
    }
    variables_.resize(scope);
  }

  void block(const value* dot) {
    if (++depth_ > depth_max)
      fail("blocks are nested too deeply");
    const auto scope = variables_.size();
    do {
      if (!at_block())
        body(std::exchange(dot, nullptr));
      else if (take("range") ? range(dot) : condition(dot))
        dot = nullptr;
    } while (take("else"));
    if (!take("end"))
      fail("missing {{ end }}");
    variables_.resize(scope);
    --depth_;
  }

  // This and range() return whether the body was taken.
  bool condition(const value* dot) {
    const bool sets_dot = advance() == "with";
    const auto names = declaration(1);
    const auto made = pipeline(dot);
    if (!names.empty())
      variables_.emplace_back(names[0], made);
    body(!is_true(made) ? nullptr : sets_dot ? &made : dot);
    return is_true(made);
  }

  bool range(const value* dot) {
    const auto names = declaration(2);
    const auto made = pipeline(dot);
    const auto* list = std::get_if<objects>(&made);
    if (list == nullptr && !std::holds_alternative<std::monostate>(made))
      fail("range needs a list");
    if (list == nullptr || list->empty()) {
      body(nullptr);
      return false;
    }
    const auto start = std::pair(rest_, token_);
    for (std::size_t i = 0; i < list->size() && status_; ++i) {
      std::tie(rest_, token_) = start;
      if (++iterations_ > iterations_max)
        fail("template evaluation exceeded the step limit");
      const value item = (*list)[i];
      if (names.size() == 2)
        variables_.emplace_back(names[0], static_cast<std::int64_t>(i));
      if (!names.empty())
        variables_.emplace_back(names.back(), item);
      body(&item);
      variables_.resize(variables_.size() - names.size());
      spend(start.first.size() - rest_.size());
    }
    return true;
  }

  // "$name :=" or "$index, $name :=", if it follows.
  std::vector<std::string_view> declaration(std::size_t names_max) {
    const auto start = std::pair(rest_, token_);
    std::vector<std::string_view> names;
    for (; token_.starts_with('$'); take(","))
      names.push_back(advance());
    if (!names.empty() && take(":=")) {
      if (names.size() <= names_max)
        return names;
      fail("too many variables");
    }
    if (status_)
      std::tie(rest_, token_) = start;
    return {};
  }

  // -- expressions

  // Nil in a branch that is not taken.
  value pipeline(const value* dot) {
    take("|");
    auto made = at_function() ? command(dot, nullptr) : operand(dot);
    while (!at_close() && token_ != ")")
      made = take("|") && at_function() ? command(dot, &made)
                                        : fail("can't give argument to non-function");
    return dot != nullptr ? std::move(made) : value();
  }

  value command(const value* dot, value* piped) {
    const auto name = advance();
    arguments given;
    while (!at_command_end())
      given.push_back(operand(dot));
    if (piped != nullptr)
      given.push_back(std::move(*piped));
    return call(dot, name, given);
  }

  value call(const value* dot, std::string_view name, const arguments& given) {
    return dot != nullptr && status_ ? counted(with_.call(name, given)) : value();
  }

  value operand(const value* dot) {
    if (at_command_end())
      return fail("missing value for command");
    if (at_function())
      return call(dot, advance(), {});
    const auto token = advance();
    if (token == "(")
      return parentheses(dot);
    if (token == "." || token[0] == '$')
      return dot == nullptr ? value() : counted(token == "." ? *dot : look_up(token));
    return token[0] == '.' ? counted(with_.field(token.substr(1))) : constant(token);
  }

  value parentheses(const value* dot) {
    auto made = ++depth_ > depth_max ? fail("parentheses are nested too deeply") : pipeline(dot);
    --depth_;
    return take(")") ? std::move(made) : fail("unclosed left paren");
  }

  value look_up(std::string_view name) {
    spend(variables_.size());  // bounds the time of all searches
    const auto found =
        std::ranges::find(variables_.rbegin(), variables_.rend(), name, &variable::first);
    return found != variables_.rend() ? found->second
                                      : fail("undefined variable " + std::string(name));
  }

  value constant(std::string_view token) {
    if (token == "true" || token == "false")
      return token == "true";
    if (token[0] == '"' || token[0] == '`')
      return unquoted(token);
    std::int64_t number = 0;
    const auto* end = token.data() + token.size();
    const auto read = std::from_chars(token.data() + (token[0] == '+' ? 1 : 0), end, number);
    return read.ec == std::errc() && read.ptr == end ? value(number) : unexpected(token);
  }

  value unquoted(std::string_view token) {
    constexpr std::string_view escapes = "\"\\'ntr";
    constexpr std::string_view meanings = "\"\\'\n\t\r";
    std::string text;
    for (std::size_t at = 1; at + 1 < token.size(); ++at) {
      if (token[0] == '`' || token[at] != '\\')
        text += token[at];
      else if (const auto known = escapes.find(token[++at]); known != std::string_view::npos)
        text += meanings[known];
      else
        return fail("unknown escape in a quoted string");
    }
    return text;
  }

  const environment& with_;
  std::string_view rest_;
  std::string_view token_;  // empty outside an action
  std::size_t budget_;
  std::vector<variable> variables_;
  std::string out_;
  result<void> status_;
  int depth_ = 0;
  int iterations_ = 0;
};

}  // namespace

result<std::string> expand(std::string_view text, const environment& with) {
  return interpreter(text, with).run();
}

bool is_true(const value& of) {
  if (const auto* flag = std::get_if<bool>(&of))
    return *flag;
  if (const auto* number = std::get_if<std::int64_t>(&of))
    return *number != 0;
  if (const auto* text = std::get_if<std::string>(&of))
    return !text->empty();
  if (const auto* list = std::get_if<objects>(&of))
    return !list->empty();
  return std::holds_alternative<object>(of);
}

}  // namespace troupe::messages::go_template
