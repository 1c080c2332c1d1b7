#include "actors/peering/sync/comparison_core.hpp"

#include <algorithm>
#include <utility>

#include "actors/peering/sync/sync_window.hpp"
#include "messages/peering/limits.hpp"

namespace troupe::actors::peering {

namespace {

messages::failure invalid_summary(const std::string& why) {
  return {messages::errc::bad_request, "the peer's summary of its imports " + why};
}

}  // namespace

messages::result<messages::SyncSummary> summarizer::expand(std::uint32_t part) {
  if (part >= parts_.size() || parts_[part].size == 0)
    return messages::failure{messages::errc::bad_request,
                             "the peer asked for a key range that was not offered"};
  return summarize(std::exchange(parts_[part], {}));
}

messages::SyncSummary summarizer::summarize(span items) {
  messages::SyncSummary summary;
  auto at = items.first;
  if (items.size <= summary_entries) {
    for (std::size_t i = 0; i < items.size; ++i, ++at) {
      auto& item = *summary.add_items();
      item.set_key(at->first);
      item.set_digest(at->second.digest);
      item.set_bytes(static_cast<std::uint32_t>(at->second.bytes));
    }
    return summary;
  }
  const auto count = std::min(summary_entries, items.size / summary_entries + 1);
  for (std::size_t i = 0; i < count; ++i) {
    const auto size = items.size * (i + 1) / count - items.size * i / count;
    parts_.push_back({at, size});
    auto& part = *summary.add_parts();
    if (i > 0)
      part.set_from(at->first);
    for (std::size_t j = 0; j < size; ++j, ++at)
      part.set_digest(part.digest() + at->second.digest);
  }
  return summary;
}

messages::result<std::optional<comparison::listing>> comparison::receive(
    const messages::SyncSummary& summary, const held_items& own) {
  namespace limits = messages::peering;
  if (requested_.empty())
    return invalid_summary("was not requested");
  const auto whole = std::move(requested_.front());
  requested_.pop_front();
  const auto entries = static_cast<std::size_t>(summary.parts_size()) + summary.items().size();
  entries_seen_ += entries;
  bytes_seen_ += summary.ByteSizeLong();
  if (entries > summary_entries || whole.level > summary_levels ||
      entries_seen_ > 2 * (limits::imported_services_max + limits::imported_instances_max) ||
      bytes_seen_ > limits::imported_bytes_max)
    return invalid_summary("is too large");
  if (!summary.parts().empty()) {
    if (auto compared = compare_parts(summary, whole, own); !compared)
      return compared.error();
    return std::optional<listing>();
  }
  listing listed{whole.from, whole.until, {}};
  for (const auto& item : summary.items()) {
    if (!whole.contains(item.key()) || !is_valid_key(item.key()))
      return invalid_summary("has an invalid key");
    listed.items[item.key()] = {item.digest(), is_service_key(item.key()) ? 0 : item.bytes()};
  }
  return std::optional(std::move(listed));
}

messages::result<void> comparison::compare_parts(const messages::SyncSummary& summary,
                                                 const range& whole, const held_items& own) {
  auto from = whole.from;
  for (int i = 0; i < summary.parts_size(); ++i) {
    const bool is_last = i + 1 == summary.parts_size();
    range part{from, is_last ? whole.until : summary.parts(i + 1).from(), parts_seen_++,
               whole.level + 1};
    if (!is_last && (part.until <= from || !whole.contains(part.until)))
      return invalid_summary("has ranges out of order");
    std::uint64_t digest = 0;
    const auto end = part.until.empty() ? own.end() : own.lower_bound(part.until);
    for (auto at = own.lower_bound(from); at != end; ++at)
      digest += at->second.digest;
    from = part.until;
    if (digest != summary.parts(i).digest())
      differing_.push_back(std::move(part));
  }
  return {};
}

messages::SyncExpand comparison::next_request() {
  messages::SyncExpand request;
  for (; !differing_.empty() && requested_.size() < expansions_in_flight; differing_.pop_front()) {
    request.add_parts(differing_.front().part);
    requested_.push_back(std::move(differing_.front()));
  }
  return request;
}

}  // namespace troupe::actors::peering
