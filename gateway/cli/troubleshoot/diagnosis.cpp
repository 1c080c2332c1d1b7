#include "gateway/cli/troubleshoot/diagnosis.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "messages/text/utf8.hpp"

namespace troupe::gateway::cli {

namespace {

// Control characters would let a name forge lines, or drive the terminal.
std::string on_one_line(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  return text;
}

}  // namespace

void diagnosis::begin_section(const std::string& title) {
  section_ = title;
  lines_ += fmt::format("{}==> {}\n", lines_.empty() ? "" : "\n", on_one_line(title));
}

void diagnosis::add(const char* mark, const std::string& text, const std::string& remedy) {
  lines_ += fmt::format("{:>9} {}\n", mark, on_one_line(text));
  if (!remedy.empty())
    lines_ += fmt::format("{:>9} {}\n", "->", on_one_line(remedy));
  findings_.push_back({section_, mark, text, remedy});
}

void diagnosis::pass(const std::string& text) {
  add("ok", text);
}

void diagnosis::note(const std::string& text) {
  add("note", text);
}

void diagnosis::fail(const std::string& text, const std::string& remedy) {
  ++failed_;
  add("FAILED", text, remedy);
}

void diagnosis::skip(const std::string& text, const std::string& remedy) {
  ++skipped_;
  add("NOT RUN", text, remedy);
}

std::string diagnosis::text() const {
  if (is_clean())
    return lines_ + "\nAll checks passed.\n";
  return lines_ + fmt::format("\nChecks: {} failed, {} could not run.\n", failed_, skipped_);
}

std::string excerpt(const std::string& text) {
  constexpr std::size_t bytes_max = 400;
  auto line = on_one_line(messages::to_valid_utf8(text.substr(0, bytes_max)));
  line.erase(line.find_last_not_of(' ') + 1);
  return text.size() > bytes_max ? line + "..." : line;
}

}  // namespace troupe::gateway::cli
