// The language is also tested through its users, above all in address_template_test.cpp.
#include "messages/go_compat/go_template.hpp"

#include <gtest/gtest.h>

namespace troupe::messages::go_template {
namespace {

// The dot is a list of three, a field is its own name, and every function fails.
std::string outcome(const std::string& text) {
  const auto field = [](std::string_view path) { return value(std::string(path)); };
  const auto call = [](std::string_view, const arguments&) { return failure{.detail = "called"}; };
  const auto made = expand(text, {.dot = objects(3), .field = field, .call = call});
  return made ? *made : made.error().detail;
}

std::string times(int count, std::string_view text) {
  std::string all;
  for (int i = 0; i < count; ++i)
    all += text;
  return all;
}

TEST(go_template, evaluates_or_names_the_error) {
  const std::pair<const char*, const char*> rows[] = {
      {R"(a {{-3}} {{-.B.C-}} {{"}}\""}}{{`\n`}})", R"(a -3B.C}}"\n)"},
      {"{{if 0}}{{f $x}}{{else if 1}}a{{else if f}}b{{else}}c{{end}}", "a"},
      {"{{$x := 1}}{{with $x := 2}}{{$x}}{{.}}{{end}}{{$x}}", "221"},
      {"{{range $i, $e := . -}} {{$i}}{{else}}x{{end}}", "012"},
      {"{{range $e := .}}{{end}}{{$e}}", "undefined variable $e"},
      {"{{range .}}{{f}}{{end}}", "called"},
      {"{{if 0}}{{(1}}{{end}}", "unclosed left paren"},
      {"{{if 1}}{{end 1}}", R"(unexpected "1" in an action)"},
      {"{{$a, $b := 1}}", "too many variables"},
      {R"({{"a\)", "unterminated quoted string"},
      {"{{/* a", "unclosed comment"},
      {"{{$", "unclosed action"},
  };
  for (const auto& [text, expected] : rows)
    EXPECT_EQ(outcome(text), expected) << text;
}

TEST(go_template, long_sequences_do_not_count_as_nesting) {
  EXPECT_EQ(outcome("{{" + times(100'000, "/**/") + "1}}"), "1");
  EXPECT_EQ(outcome("{{if 0}}" + times(1'000, "{{else if 0}}") + "{{else}}a{{end}}"), "a");
}

TEST(go_template, output_and_repetition_are_bounded) {
  EXPECT_EQ(outcome("{{$x := `" + std::string(1 << 20, 'x') + "`}}" + times(65, "{{$x}}")),
            "template evaluation exceeded the size limit");
  EXPECT_EQ(outcome(times(50, "{{range $}}") + times(50, "{{end}}")),
            "template evaluation exceeded the step limit");
}

}  // namespace
}  // namespace troupe::messages::go_template
