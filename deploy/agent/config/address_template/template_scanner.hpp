// Cuts a template into the text between its actions, and an action into tokens.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::agent::address_template {

struct token {
  enum class kind : std::uint8_t {
    end,       // of the action: }}
    word,      // a function's name, or if, range ...
    variable,  // $name, or $ alone
    field,     // .name
    text,      // in quotes; unescaped
    number,
    symbol,   // | ( ) , . :=
    illegal,  // `text` says why
  };
  kind is = kind::end;
  std::string text;

  bool is_symbol(std::string_view which) const { return is == kind::symbol && text == which; }
  bool is_word(std::string_view which) const { return is == kind::word && text == which; }
};

class template_scanner {
 public:
  explicit template_scanner(std::string_view text) : rest_(text) {}

  // Up to the next action, which begins then, or to the end of the template. {{- and -}} take the
  // blanks beside them away.
  std::string text_before_action();
  // Whether there was an action.
  bool in_action() const { return in_action_; }

  token next();

 private:
  token quoted();
  token raw();
  token number();

  std::string_view rest_;
  bool in_action_ = false;
  bool trims_next_ = false;
};

}  // namespace troupe::agent::address_template
