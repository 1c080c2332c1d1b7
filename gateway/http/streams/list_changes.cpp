#include "gateway/http/streams/list_changes.hpp"

#include <algorithm>
#include <charconv>

namespace troupe::gateway {

namespace {

// A line for each: 17+[{...}] or 18-[{...}]
constexpr std::string_view changes_type = "text/x-troupe-changes";

std::uint64_t take_number(std::string_view& text) {
  std::uint64_t number = 0;
  text = {std::from_chars(text.begin(), text.end(), number).ptr, text.end()};
  return number;
}

}  // namespace

std::string text_of_position(const messages::FollowedPosition& position) {
  return std::to_string(position.reached()) + "." + std::to_string(position.rights());
}

messages::FollowedPosition parse_position(std::string_view text) {
  messages::FollowedPosition position;
  position.set_reached(take_number(text));
  text.remove_prefix(text.empty() ? 0 : 1);
  position.set_rights(take_number(text));
  position.set_whole_only(text == whole_only_mark);
  return position;
}

api_response changes_response(const messages::QueryMeta& meta) {
  api_response response;
  response.content_type = changes_type;
  add_query_meta(response, meta);
  return response;
}

void add_change(api_response& response, const list_change& change) {
  response.body.append(std::to_string(change.index)).append(change.is_gone ? "-" : "+");
  response.body.append(change.alone).push_back('\n');
}

bool has_only_changes(const api_response& response) {
  return response.content_type == changes_type;
}

std::vector<list_change> changes_in(const api_response& response) {
  std::vector<list_change> changes;
  for (std::string_view rest = *response.shared_body; !rest.empty();) {
    auto line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    const auto index = take_number(line);
    if (!line.empty())
      changes.push_back({index, line.front() == '-', line.substr(1)});
  }
  return changes;
}

}  // namespace troupe::gateway
