#include "actors/rpc/results/list_delta.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "actors/rpc/results/digest.hpp"

namespace troupe::actors {

namespace {

std::uint32_t tag_of_rows(int field) {
  using wire = google::protobuf::internal::WireFormatLite;
  return wire::MakeTag(field, wire::WIRETYPE_LENGTH_DELIMITED);
}

// Finds rows by fingerprint. Most changes touch a few rows, which are not worth a hash table.
class fingerprint_search {
 public:
  explicit fingerprint_search(const row_fingerprints& rows) : rows_(rows) {}

  // The number of rows if there is none.
  std::uint32_t find(std::uint64_t wanted) {
    if (++searches_ <= scans_max)
      return static_cast<std::uint32_t>(std::ranges::find(rows_, wanted) - rows_.begin());
    if (slots_.empty()) {
      slots_.assign(std::bit_ceil(2 * rows_.size() + 1), static_cast<std::uint32_t>(rows_.size()));
      for (std::uint32_t at = 0; at < rows_.size(); ++at)
        slot_of(rows_[at]) = at;
    }
    return slot_of(wanted);
  }

 private:
  static constexpr std::size_t scans_max = 8;

  std::uint32_t& slot_of(std::uint64_t wanted) {
    for (auto at = wanted;; ++at) {
      auto& slot = slots_[at & (slots_.size() - 1)];
      if (slot == rows_.size() || rows_[slot] == wanted)
        return slot;
    }
  }

  const row_fingerprints& rows_;
  std::vector<std::uint32_t> slots_;
  std::size_t searches_ = 0;
};

}  // namespace

std::optional<split_list> split_rows(std::string_view message, int field) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  const auto position = [&in] { return static_cast<std::size_t>(in.CurrentPosition()); };
  split_list list;
  while (position() < message.size()) {
    const auto start = position();
    const auto tag = in.ReadTag();
    if (tag == tag_of_rows(field)) {
      std::uint32_t size = 0;
      if (!in.ReadVarint32(&size) || !in.Skip(static_cast<int>(size)))
        return std::nullopt;
      list.rows.push_back(message.substr(position() - size, size));
    } else if (google::protobuf::internal::WireFormatLite::SkipField(&in, tag)) {
      list.head += message.substr(start, position() - start);
    } else {
      return std::nullopt;
    }
  }
  return list;
}

void append_row(std::string& message, int field, std::string_view row) {
  using out = google::protobuf::io::CodedOutputStream;
  std::array<std::uint8_t, 16> prefix{};
  auto* end = out::WriteVarint64ToArray(row.size(),
                                        out::WriteTagToArray(tag_of_rows(field), prefix.data()));
  message.append(prefix.data(), end).append(row);
}

row_digest digest_of_row(std::string_view row) {
  row_digest digest{};
  std::ranges::copy(sha256_digest_of(row), digest.begin());
  return digest;
}

std::string list_digest(int field, std::string_view head, std::span<const row_digest> rows) {
  // No message begins with a zero byte, so this is never the digest of a small response.
  std::string all(1, '\0');
  append_row(all, field, head);
  all += sha256_digest_of({reinterpret_cast<const char*>(rows.data()), rows.size_bytes()});
  return sha256_digest_of(all);
}

row_fingerprints fingerprints_of(std::span<const row_digest> rows) {
  row_fingerprints all(rows.size());
  for (std::size_t at = 0; at < rows.size(); ++at)
    std::memcpy(&all[at], rows[at].data(), sizeof(all[at]));
  return all;
}

std::vector<row_range> common_rows(const row_fingerprints& base, const row_fingerprints& next) {
  std::vector<row_range> ranges;
  fingerprint_search search(base);
  auto left = base.size();
  for (std::uint32_t to = 0; to < next.size() && left > 0;) {
    const auto from = search.find(next[to]);
    const auto most = std::min({left, base.size() - from, next.size() - to});
    std::uint32_t count = 0;
    while (count < most && base[from + count] == next[to + count])
      ++count;
    if (count > 0)
      ranges.push_back({from, to, count});
    left -= count;
    to += std::max(count, 1U);
  }
  return ranges;
}

}  // namespace troupe::actors
