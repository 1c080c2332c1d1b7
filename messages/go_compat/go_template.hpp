// Go's text/template: pipelines, variables, parentheses, comments, trimming, if, with and range.
// The caller supplies every function and field, and escapes its own values.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "messages/result.hpp"

namespace troupe::messages::go_template {

// Of the output, the values and the repeated text of one expansion together.
inline constexpr std::size_t bytes_max = std::size_t{64} << 20;

// Only the caller's functions look inside.
struct object {
  std::any held;
};
using objects = std::vector<object>;
using value = std::variant<std::monostate, bool, std::int64_t, std::string, object, objects>;
using arguments = std::vector<value>;

struct environment {
  value dot{};
  // "A.B" of {{ .A.B }}, whatever the dot is. Also called in a branch that is not taken.
  std::function<result<value>(std::string_view path)> field;
  std::function<result<value>(std::string_view name, const arguments&)> call;
  // Optional: whether the text between {{ and }} is of another language. That is an error, except
  // in a branch that is not taken.
  bool (*is_foreign)(std::string_view action) = nullptr;
  const char* print_error = "only strings, numbers and booleans can be printed";
};

// Its own errors quote the template, never a value.
result<std::string> expand(std::string_view text, const environment& with);

// As `if` sees it: not empty, not 0.
bool is_true(const value& of);

}  // namespace troupe::messages::go_template
