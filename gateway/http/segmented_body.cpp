#include "gateway/http/segmented_body.hpp"

#include <algorithm>
#include <utility>

namespace troupe::gateway {

void segmented_body::push_back(std::shared_ptr<const std::string> segment) {
  ends_.push_back(size() + segment->size());
  segments_.push_back(std::move(segment));
}

std::size_t segmented_body::views_from(std::size_t offset, std::span<std::string_view> into) const {
  const std::size_t first = std::ranges::upper_bound(ends_, offset) - ends_.begin();
  const auto count = std::min(into.size(), segments_.size() - first);
  for (std::size_t i = 0; i < count; ++i)
    into[i] = *segments_[first + i];
  if (count > 0)
    into[0].remove_prefix(into[0].size() - (ends_[first] - offset));
  return count;
}

void segmented_body::append_to(std::string& out, std::size_t offset, std::size_t bytes) const {
  const auto end = offset + std::min(bytes, size() - offset);
  out.reserve(out.size() + end - offset);
  for (std::string_view next; offset < end; offset += next.size()) {
    views_from(offset, {&next, 1});
    out.append(next.substr(0, end - offset));
  }
}

}  // namespace troupe::gateway
