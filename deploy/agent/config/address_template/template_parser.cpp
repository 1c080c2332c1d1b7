#include <algorithm>
#include <charconv>
#include <iterator>
#include <utility>

#include "deploy/agent/config/address_template/template_scanner.hpp"
#include "deploy/agent/config/address_template/template_tree.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::go_quote;
using messages::result;

// Blocks and parentheses within each other.
constexpr int depth_max = 20;

class parser {
 public:
  explicit parser(std::string_view text) : scan_(text) {}

  result<std::vector<node>> all() {
    std::vector<node> nodes;
    if (auto done = take_nodes(nodes); !done)
      return done.error();
    if (scan_.in_action())
      return wrong("unexpected {{ " + ended_by_ + " }}");
    return nodes;
  }

 private:
  // Up to the end of the template, or to an `end` or `else` that belongs to a block around it.
  result<void> take_nodes(std::vector<node>& into) {
    for (;;) {
      if (auto text = scan_.text_before_action(); !text.empty())
        into.emplace_back().text = std::move(text);
      if (!scan_.in_action())
        return {};
      advance();
      if (now_.is_word("end") || now_.is_word("else")) {
        ended_by_ = now_.text;
        advance();
        return {};
      }
      if (now_.is == token::kind::end)  // of a comment
        continue;
      if (auto done = take_action(into.emplace_back()); !done)
        return done;
    }
  }

  result<void> take_action(node& into) {
    constexpr std::pair<std::string_view, node::kind> blocks[] = {
        {"if", node::kind::if_}, {"with", node::kind::with}, {"range", node::kind::range}};
    into.is = node::kind::action;
    for (const auto& [name, kind] : blocks) {
      if (now_.is_word(name))
        into.is = kind;
    }
    const bool is_block = into.is != node::kind::action;
    if (is_block)
      advance();
    if (auto done = take_declaration(into); !done)
      return done;
    if (auto done = take_pipeline(into.what); !done)
      return done;
    if (now_.is != token::kind::end)
      return unexpected();
    return is_block ? take_block(into) : result<void>();
  }

  // $name := ..., and of a range also $place, $name := ...
  result<void> take_declaration(node& into) {
    if (now_.is != token::kind::variable)
      return {};
    const auto before = std::pair(scan_, now_);
    while (now_.is == token::kind::variable) {
      into.variables.push_back(now_.text);
      advance();
      if (now_.is_symbol(","))
        advance();
    }
    if (now_.is_symbol(":=")) {
      const std::size_t most = into.is == node::kind::range ? 2 : 1;
      advance();
      return into.variables.size() > most ? wrong("too many variables") : result<void>();
    }
    // They were values.
    into.variables.clear();
    std::tie(scan_, now_) = before;
    return {};
  }

  result<void> take_block(node& into) {
    if (++depth_ > depth_max)
      return wrong("blocks are nested too deeply");
    if (auto done = take_nodes(into.body); !done)
      return done;
    if (scan_.in_action() && ended_by_ == "else") {
      if (now_.is == token::kind::end) {
        if (auto done = take_nodes(into.otherwise); !done)
          return done;
      } else {  // else if, which shares its end
        auto done = take_action(into.otherwise.emplace_back());
        --depth_;
        return done;
      }
    }
    if (!scan_.in_action())
      return wrong("missing {{ end }}");
    if (ended_by_ != "end" || now_.is != token::kind::end)
      return wrong("unexpected {{ " + ended_by_ + " }}");
    --depth_;
    return {};
  }

  result<void> take_pipeline(pipeline& into) {
    do {
      if (now_.is_symbol("|"))
        advance();
      auto& command = into.emplace_back();
      while (now_.is != token::kind::end && !now_.is_symbol("|") && !now_.is_symbol(")")) {
        if (auto done = take_word(command.emplace_back()); !done)
          return done;
      }
      if (command.empty())
        return wrong("missing value for command");
      const bool takes_arguments = command.front().is == word::kind::function;
      if (!takes_arguments && (command.size() > 1 || into.size() > 1))
        return wrong("can't give argument to non-function");
    } while (now_.is_symbol("|"));
    return {};
  }

  result<void> take_word(word& into) {
    const auto text = now_.text;
    if (now_.is == token::kind::text) {
      into.constant = text;
    } else if (now_.is == token::kind::number) {
      const auto digits = std::string_view(text).substr(text.starts_with('+') ? 1 : 0);
      std::int64_t number = 0;
      const auto* end = digits.data() + digits.size();
      const auto [stopped, why] = std::from_chars(digits.data(), end, number);
      if (why != std::errc() || stopped != end)
        return wrong("bad number syntax: " + go_quote(text));
      into.constant = number;
    } else if (now_.is_word("true") || now_.is_word("false")) {
      into.constant = text == "true";
    } else if (now_.is == token::kind::variable) {
      into.is = word::kind::variable;
      into.name = text;
    } else if (now_.is == token::kind::word) {
      into.is = word::kind::function;
      into.name = text;
    } else if (now_.is_symbol(".")) {
      into.is = word::kind::dot;
    } else if (now_.is_symbol("(")) {
      return take_parentheses(into);
    } else {
      return unexpected();
    }
    advance();
    return {};
  }

  result<void> take_parentheses(word& into) {
    if (++depth_ > depth_max)
      return wrong("parentheses are nested too deeply");
    into.is = word::kind::parentheses;
    advance();
    if (auto done = take_pipeline(into.inner); !done)
      return done;
    if (!now_.is_symbol(")"))
      return wrong("unclosed left paren");
    advance();
    --depth_;
    return {};
  }

  result<void> unexpected() const {
    if (now_.is == token::kind::illegal)
      return wrong(now_.text);
    if (now_.is == token::kind::field)
      return wrong("fields like " + now_.text + " are not supported: use attr");
    return wrong("unexpected " + go_quote(now_.text) + " in an action");
  }

  void advance() { now_ = scan_.next(); }

  template_scanner scan_;
  token now_;
  std::string ended_by_;
  int depth_ = 0;
};

}  // namespace

result<std::vector<node>> parse_template(std::string_view text) {
  return parser(text).all();
}

}  // namespace troupe::agent::address_template
