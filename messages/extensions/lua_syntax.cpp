#include "messages/extensions/lua_syntax.hpp"

#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>
#include <re2/re2.h>

namespace troupe::messages::extensions {

namespace {

// A comment, a string, a word or one character. Empty: it does not end.
std::string_view first_lua_token(std::string_view text) {
  static const re2::RE2 long_bracket(R"((?:--)?\[(=*)\[)");
  static const re2::RE2 token(
      R"((?s)--[^\r\n]*|"(?:\\z\s*|\\\r\n|\\.|[^"\\\n])*"|'(?:\\z\s*|\\\r\n|\\.|[^'\\\n])*')"
      R"(|[\w\x80-\xff]+|\s+|[^"'])",
      re2::RE2::Latin1);
  re2::StringPiece rest(text.data(), text.size());
  if (std::string level; re2::RE2::Consume(&rest, long_bracket, &level)) {
    const auto end = text.find("]" + level + "]");
    return text.substr(0, end == std::string_view::npos ? 0 : end + level.size() + 2);
  }
  re2::RE2::Consume(&rest, token);
  return text.substr(0, text.size() - rest.size());
}

std::string check_lua_nesting(std::string_view script) {
  // A token may close one part and open the next.
  static const std::map<std::string_view, std::string_view> closer_of{
      {"(", ")"},      {"[", "]"},    {"{", "}"},          {"if", "then"},     {"elseif", "then"},
      {"then", "end"}, {"do", "end"}, {"function", "end"}, {"repeat", "until"}};
  const auto line_of = [&](const char* at) { return 1 + std::count(script.data(), at, '\n'); };
  std::vector<std::string_view> open;
  for (auto rest = script; !rest.empty();) {
    const auto token = first_lua_token(rest);
    if (token.empty())
      return fmt::format("line {}: unfinished string or comment", line_of(rest.data()));
    const auto closes = token == "elseif" ? "end" : token;
    if (std::ranges::any_of(closer_of, [&](const auto& each) { return each.second == closes; })) {
      if (open.empty())
        return fmt::format("line {}: unexpected '{}'", line_of(rest.data()), token);
      if (closer_of.at(open.back()) != closes)
        break;
      open.pop_back();
    }
    if (closer_of.contains(token))
      open.push_back(token);
    rest.remove_prefix(token.size());
  }
  return open.empty() ? ""
                      : fmt::format("line {}: '{}' has no '{}'", line_of(open.back().data()),
                                    open.back(), closer_of.at(open.back()));
}

}  // namespace

std::string check_lua_script(std::string_view script) {
  // A file that it loads may define the handlers.
  static const re2::RE2 handler(
      R"(\b(?:envoy_on_request|envoy_on_response|require|dofile|loadfile)\b)");
  if (script.find('\0') != std::string_view::npos)
    return "it contains a NUL character, where Envoy would stop reading";
  if (!re2::RE2::PartialMatch({script.data(), script.size()}, handler))
    return "it defines neither envoy_on_request nor envoy_on_response";
  return check_lua_nesting(script);
}

}  // namespace troupe::messages::extensions
