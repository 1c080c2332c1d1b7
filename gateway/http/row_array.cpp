#include "gateway/http/row_array.hpp"

#include <algorithm>
#include <list>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "gateway/http/segmented_body.hpp"
#include "gateway/http/server/gzip.hpp"

namespace troupe::gateway {

namespace {

// A change costs one segment, and each segment adds about 100 bytes to a compressed body.
constexpr std::size_t segment_text_bytes = std::size_t{32} * 1024;
// Keeps a long series of changes from splitting the array ever further.
constexpr std::size_t segment_text_bytes_min = segment_text_bytes / 2;

// The address alone could be that of a later row.
struct row_identity {
  explicit row_identity(const actors::row_ptr& row) : address(row.get()), owner(row) {}
  bool operator==(const actors::row_ptr& row) const {
    return address == row.get() && !owner.owner_before(row) && !row.owner_before(owner);
  }

  const actors::shared_row* address;
  std::weak_ptr<const actors::shared_row> owner;
};

}  // namespace

struct row_array::segment {
  std::vector<row_identity> rows;
  row_identity row_before;  // the compression dictionary; null at the start of the array
  bool is_last;
  std::shared_ptr<const std::string> bytes;
  gzip_checksum checksum;
};

class row_array::builder {
 public:
  builder(std::span<const actors::row_ptr> rows, const row_format& format,
          const row_array& previous)
      : rows_(rows), format_(format), closing_(format.pretty ? "\n]" : "]") {
    reusable_.reserve(previous.segments_.size());
    for (const auto& each : previous.segments_)
      reusable_.emplace(each->rows.front().address, &each);
  }

  row_array build(api_response& response) {
    while (done_ + pending_.size() < rows_.size()) {
      if (!reuse_segment())
        add_row();
    }
    if (done_ == 0) {
      response.body = take_text(pending_.size());
      return {};
    }
    finish_segment(pending_.size());
    set_body(response);
    return std::move(made_);
  }

 private:
  actors::row_ptr row_before(std::size_t at) const { return at == 0 ? nullptr : rows_[at - 1]; }

  bool fits(const segment& old, std::size_t at) const {
    const auto rest = rows_.subspan(at);
    return (old.is_last ? old.rows.size() == rest.size() : old.rows.size() < rest.size()) &&
           old.row_before == row_before(at) &&
           std::equal(old.rows.begin(), old.rows.end(), rest.begin());
  }

  bool reuse_segment() {
    if (!pending_.empty() && pending_bytes_ < segment_text_bytes_min)
      return false;
    const auto at = done_ + pending_.size();
    const auto found = reusable_.find(rows_[at].get());
    if (found == reusable_.end() || !fits(**found->second, at))
      return false;
    finish_segment(pending_.size());
    done_ += made_.segments_.emplace_back(*found->second)->rows.size();
    return true;
  }

  // A full segment is cut off only once enough follows it for another.
  void add_row() {
    pending_.push_back(text_of(rows_[done_ + pending_.size()], rendered_));
    const bool is_full = full_bytes_ >= segment_text_bytes;
    pending_bytes_ += pending_.back().size();
    if (is_full && pending_bytes_ - full_bytes_ < segment_text_bytes_min)
      return;
    if (is_full)
      finish_segment(full_rows_);
    full_rows_ = pending_.size();
    full_bytes_ = pending_bytes_;
  }

  // What stands between two commas.
  std::string_view text_of(const actors::row_ptr& row, std::list<std::string>& storage) const {
    if (!format_.render_alone)
      return row->json();
    const std::string_view array = storage.emplace_back(format_.render_alone(row));
    return array.substr(1, array.size() - 1 - closing_.size());
  }

  // Of the first `count` pending rows.
  std::string take_text(std::size_t count) {
    const auto taken = std::span(pending_).first(count);
    std::size_t bytes = 0;
    for (const auto each : taken)
      bytes += each.size();
    std::string text;
    text.reserve(bytes + count + closing_.size());
    for (const auto each : taken)
      (text += done_++ == 0 ? '[' : ',') += each;
    if (done_ == rows_.size())
      text += closing_;
    pending_.erase(pending_.begin(), pending_.begin() + std::ssize(taken));
    while (rendered_.size() > pending_.size())
      rendered_.pop_front();
    pending_bytes_ -= bytes;
    full_rows_ = full_bytes_ = 0;
    return text;
  }

  void finish_segment(std::size_t count) {
    if (count == 0)
      return;
    const auto rows = rows_.subspan(done_, count);
    const auto before = row_before(done_);
    auto bytes = take_text(count);
    gzip_checksum checksum;
    if (format_.gzip) {
      std::list<std::string> storage;
      checksum = gzip_checksum(bytes);
      bytes = compressor_.compress(bytes, before ? text_of(before, storage) : "");
    }
    made_.segments_.push_back(std::make_shared<const segment>(
        segment{{rows.begin(), rows.end()},
                row_identity(before),
                done_ == rows_.size(),
                std::make_shared<const std::string>(std::move(bytes)),
                checksum}));
  }

  void set_body(api_response& response) const {
    auto body = std::make_shared<segmented_body>();
    if (format_.gzip)
      body->push_back(std::make_shared<const std::string>(gzip_header));
    for (const auto& each : made_.segments_)
      body->push_back(each->bytes);
    if (format_.gzip) {
      gzip_checksum total;
      for (const auto& each : made_.segments_)
        total.append(each->checksum);
      body->push_back(std::make_shared<const std::string>(total.trailer()));
      response.lines(gzip_encoding_line);
    }
    response.body = {};
    response.segments = std::move(body);
  }

  std::span<const actors::row_ptr> rows_;
  const row_format& format_;
  std::string_view closing_;
  // By their first rows.
  std::unordered_map<const actors::shared_row*, const std::shared_ptr<const segment>*> reusable_;
  segment_compressor compressor_;
  row_array made_;
  std::size_t done_ = 0;                   // rows in made_
  std::vector<std::string_view> pending_;  // the texts of the rows after them
  std::list<std::string> rendered_;        // owns those texts, unless the rows do
  std::size_t pending_bytes_ = 0;
  // The start of pending_, up to a full segment.
  std::size_t full_rows_ = 0;
  std::size_t full_bytes_ = 0;
};

row_array row_array::render(std::span<const actors::row_ptr> rows, const row_format& format,
                            const row_array& previous, api_response& response) {
  return builder(rows, format, previous).build(response);
}

std::size_t row_array::bytes() const {
  // A weak pointer keeps the block of std::make_shared allocated.
  constexpr auto row_bytes = sizeof(row_identity) + sizeof(actors::shared_row);
  std::size_t sum = 0;
  for (const auto& each : segments_)
    sum += sizeof(segment) + each->bytes->capacity() + each->rows.size() * row_bytes;
  return sum;
}

}  // namespace troupe::gateway
