#include "gateway/cli/syntax.hpp"

#include <algorithm>
#include <array>

namespace troupe::gateway::cli {

namespace {

constexpr std::array<std::string_view, 5> text_arguments{"DATA", "PAYLOAD", "COMMAND", "CHILD",
                                                         "HANDLER"};

// Removes the part up to `separator` from `text`.
std::string_view take_usage_part(std::string_view& text, std::string_view separator) {
  const auto part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + separator.size(), text.size()));
  return part;
}

}  // namespace

syntax::syntax(std::string_view line, bool warns, std::vector<std::string_view> writing)
    : usage(line), is_lenient(warns), writing_flags(std::move(writing)) {
  line = line.substr(0, line.find(" [-- "));
  passes_rest = line != usage;
  do {
    const bool is_first = least == unlimited;
    std::size_t required = 0;
    std::size_t allowed = 0;
    for (auto form = take_usage_part(line, " | "); !form.empty();) {
      auto word = take_usage_part(form, " ");
      if (word == "[options]" || word.starts_with('-'))
        continue;
      required += word.starts_with('[') ? 0 : 1;
      allowed = word.find("...") == std::string_view::npos ? allowed + 1 : unlimited;
      word.remove_prefix(word.find_first_not_of("[-|"));
      if (is_first)
        names_.push_back(word.substr(0, word.find_first_of("[].")));
    }
    least = std::min(least, required);
    most = std::max(most, allowed);
  } while (!line.empty());
  ends_with_text = !names_.empty() && std::ranges::count(text_arguments, names_.back()) != 0;
}

std::string_view syntax::name_at(std::size_t position) const {
  return position < names_.size() ? names_[position] : std::string_view();
}

}  // namespace troupe::gateway::cli
