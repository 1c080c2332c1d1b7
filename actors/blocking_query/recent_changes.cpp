#include "actors/blocking_query/recent_changes.hpp"

#include <algorithm>

#include "messages/limits/streams.hpp"
#include "storage/change_set.hpp"

namespace troupe::actors::reads {

void recent_changes::listen() {
  unasked_ = 0;
  if (listens_)
    return;
  listens_ = true;
  if (watchers_ != nullptr)
    watchers_->add_reader();
}

void recent_changes::stop() {
  if (listens_ && watchers_ != nullptr)
    watchers_->remove_reader();
  listens_ = is_whole_ = false;
  forget_up_to(heard_);
}

void recent_changes::looked_at(std::uint64_t applied) {
  if (!listens_ || is_whole_)
    return;
  is_whole_ = true;
  known_from_ = applied;
  heard_ = std::max(heard_, applied);
}

void recent_changes::add(const messages::ChangeSet& change) {
  if (!listens_)
    return;
  heard_ = std::max(heard_, change.index());
  const bool of_keys = of_ == of::keys;
  if (change.everything() || (of_keys ? !change.subtrees().empty() : change.lacks_catalog_rows()))
    return forget_up_to(change.index());
  batch told{.index = change.index()};
  for (const auto& row : change.rows()) {
    if (row.topic().starts_with(storage::topics::kv_prefix) != of_keys)
      continue;
    told.rows.push_back(row);
    told.bytes += row.topic().size() + row.row().size();
  }
  if (told.rows.empty())
    return;
  std::ranges::stable_sort(told.rows, {}, &messages::RowChange::topic);
  rows_ += told.rows.size();
  bytes_ += told.bytes;
  unasked_ += told.rows.size();
  batches_.push_back(std::move(told));
  while (rows_ > rows_max_ || bytes_ > messages::limits::recent_changes_bytes_max)
    drop_oldest();
  if (unasked_ > rows_max_ && held_.use_count() == 1)
    stop();
}

void recent_changes::drop_oldest() {
  const auto& oldest = batches_.front();
  known_from_ = std::max(known_from_, oldest.index);
  rows_ -= oldest.rows.size();
  bytes_ -= oldest.bytes;
  batches_.pop_front();
}

void recent_changes::forget_up_to(std::uint64_t index) {
  batches_.clear();
  rows_ = bytes_ = 0;
  known_from_ = std::max(known_from_, index);
}

std::optional<storage::known_changes> recent_changes::find(const wanted& those) const {
  constexpr std::size_t answer_bytes = std::size_t{128} * 1024;  // a turn of the thread
  const auto since = std::max(those.after, those.touched_from == 0 ? 0 : those.touched_from - 1);
  if (!knows_since(since))
    return std::nullopt;
  const auto is_wanted = [&](const std::string& topic) {
    return those.is_prefix ? topic.starts_with(those.topic) : topic == those.topic;
  };
  const auto topic_of = [](const messages::RowChange& row) {
    return std::string_view(row.topic());
  };
  storage::known_changes found{{}, std::max(those.after, heard_)};
  std::size_t bytes = 0;
  for (auto one = std::ranges::upper_bound(batches_, since, {}, &batch::index);
       one != batches_.end(); ++one) {
    for (auto row = std::ranges::lower_bound(one->rows, those.topic, {}, topic_of);
         row != one->rows.end() && is_wanted(row->topic()); ++row) {
      if (row->index() <= those.after)
        continue;
      found.rows.push_back(&*row);
      bytes += row->topic().size() + row->row().size();
    }
    if (bytes > answer_bytes) {
      found.up_to = one->index;
      break;
    }
  }
  std::ranges::stable_sort(found.rows, {}, &messages::RowChange::index);
  return found;
}

}  // namespace troupe::actors::reads
