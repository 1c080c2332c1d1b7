#include "deploy/agent/config/address_template/address_template.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "deploy/agent/config/address_template/template_functions.hpp"
#include "deploy/agent/config/address_template/template_tree.hpp"

namespace troupe::agent::address_template {

namespace {

using messages::result;

// Ranges within ranges multiply.
constexpr int steps_max = 10'000;

class evaluation {
 public:
  explicit evaluation(const local_network& local) : local_(local) {
    variables_.emplace_back("$", local.addresses);
  }

  result<std::string> all(const std::vector<node>& nodes) {
    if (auto done = walk(nodes, local_.addresses); !done)
      return done.error();
    return std::move(out_);
  }

 private:
  using variable = std::pair<std::string, value>;

  // `dot`: what a lone . stands for.
  result<void> walk(const std::vector<node>& nodes, const value& dot) {
    const auto outside = variables_.size();
    for (const auto& each : nodes) {
      if (++steps_ > steps_max)
        return wrong("template evaluation exceeded the step limit");
      if (auto done = walk(each, dot); !done)
        return done;
    }
    variables_.resize(outside);
    return {};
  }

  result<void> walk(const node& one, const value& dot) {
    if (one.is == node::kind::text) {
      out_ += one.text;
      return {};
    }
    auto made = evaluate(one.what, dot);
    if (!made)
      return made.error();
    if (one.is == node::kind::action)
      return one.variables.empty() ? print(*made) : declare(one.variables.front(), *made);
    const auto outside = variables_.size();
    auto done = one.is == node::kind::range ? repeat(one, *made, dot) : decide(one, *made, dot);
    variables_.resize(outside);
    return done;
  }

  result<void> decide(const node& one, const value& made, const value& dot) {
    if (!one.variables.empty())
      variables_.emplace_back(one.variables.front(), made);
    if (!is_true(made))
      return walk(one.otherwise, dot);
    return walk(one.body, one.is == node::kind::with ? made : dot);
  }

  result<void> repeat(const node& one, const value& made, const value& dot) {
    const auto* list = std::get_if<interface_list>(&made);
    if (list == nullptr)
      return wrong("range needs a list of interfaces");
    if (list->empty())
      return walk(one.otherwise, dot);
    const auto outside = variables_.size();
    for (std::size_t i = 0; i < list->size(); ++i) {
      if (one.variables.size() == 2)
        variables_.emplace_back(one.variables.front(), static_cast<std::int64_t>(i));
      if (!one.variables.empty())
        variables_.emplace_back(one.variables.back(), (*list)[i]);
      if (auto done = walk(one.body, (*list)[i]); !done)
        return done;
      variables_.resize(outside);
    }
    return {};
  }

  result<void> declare(const std::string& name, value what) {
    variables_.emplace_back(name, std::move(what));
    return {};
  }

  result<void> print(const value& what) {
    if (const auto* text = std::get_if<std::string>(&what))
      out_ += *text;
    else if (const auto* number = std::get_if<std::int64_t>(&what))
      out_ += std::to_string(*number);
    else if (const auto* flag = std::get_if<bool>(&what))
      out_ += *flag ? "true" : "false";
    else
      return wrong(
          "cannot print interfaces as a string: end with attr \"address\" or join \"address\" \" "
          "\"");
    return {};
  }

  result<value> evaluate(const pipeline& what, const value& dot) {
    value last;
    for (std::size_t i = 0; i < what.size(); ++i) {
      const auto& command = what[i];
      if (command.front().is != word::kind::function) {
        auto first = evaluate(command.front(), dot);
        if (!first)
          return first;
        last = *std::move(first);
        continue;
      }
      std::vector<value> arguments;
      for (std::size_t at = 1; at < command.size(); ++at) {
        auto argument = evaluate(command[at], dot);
        if (!argument)
          return argument;
        arguments.push_back(*std::move(argument));
      }
      if (i > 0)
        arguments.push_back(std::move(last));
      auto made = call_function(command.front().name, std::move(arguments), local_);
      if (!made)
        return made;
      last = *std::move(made);
    }
    return last;
  }

  result<value> evaluate(const word& one, const value& dot) {
    switch (one.is) {
      case word::kind::constant:
        return one.constant;
      case word::kind::dot:
        return dot;
      case word::kind::function:
        return call_function(one.name, {}, local_);
      case word::kind::parentheses:
        return evaluate(one.inner, dot);
      case word::kind::variable:
        break;
    }
    const auto found = std::find_if(variables_.rbegin(), variables_.rend(),
                                    [&](const variable& each) { return each.first == one.name; });
    if (found == variables_.rend())
      return wrong("undefined variable " + one.name);
    return found->second;
  }

  const local_network& local_;
  std::vector<variable> variables_;
  std::string out_;
  int steps_ = 0;
};

}  // namespace

result<std::string> expand(std::string_view text, const local_network& local) {
  const auto nodes = parse_template(text);
  return nodes ? evaluation(local).all(*nodes) : result<std::string>(nodes.error());
}

}  // namespace troupe::agent::address_template
