#include "messages/catalog/owned_tags.hpp"

#include <algorithm>

#include "messages/text/ascii.hpp"

namespace troupe::messages {

namespace {

std::string owned_tag_key_at(std::size_t position) {
  return std::string(owned_tag_key) + std::to_string(position);
}

auto equals_tag(std::string_view tag) {
  return [wanted = folded(tag)](const std::string& each) { return folded(each) == wanted; };
}

}  // namespace

std::vector<std::string> owned_tags(const NodeService& row) {
  std::vector<std::string> tags;
  while (tags.size() < row.meta().size()) {
    const auto found = row.meta().find(owned_tag_key_at(tags.size()));
    if (found == row.meta().end())
      break;
    tags.push_back(folded(found->second));
  }
  return tags;
}

void set_owned_tags(const std::vector<std::string>& tags, NodeService& row) {
  auto& meta = *row.mutable_meta();
  for (auto each = meta.begin(); each != meta.end();)
    each = each->first.starts_with(owned_tag_key) ? meta.erase(each) : std::next(each);
  for (std::size_t at = 0; at < tags.size(); ++at)
    meta[owned_tag_key_at(at)] = tags[at];
}

bool holds_tag(const NodeService& row, std::string_view tag) {
  return std::ranges::any_of(row.tags(), equals_tag(tag));
}

bool remove_tag(std::string_view tag, NodeService& row) {
  auto& tags = *row.mutable_tags();
  const int before = tags.size();
  tags.erase(std::remove_if(tags.begin(), tags.end(), equals_tag(tag)), tags.end());
  return tags.size() < before;
}

bool remove_owned_tags(NodeService& row) {
  bool has_changed = false;
  for (const auto& tag : owned_tags(row))
    has_changed = remove_tag(tag, row) || has_changed;
  return has_changed;
}

}  // namespace troupe::messages
