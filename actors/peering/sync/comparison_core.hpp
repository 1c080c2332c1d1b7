// Finds out what an importer holds, at a cost that follows the difference. The importer sends the
// digests of a few key ranges; the exporter has those that differ split further, down to items.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "actors/peering/sync/item_key.hpp"
#include "messages/peering/sync.pb.h"
#include "messages/result.hpp"

namespace troupe::actors::peering {

// The importer's side.
class summarizer {
 public:
  explicit summarizer(held_items held) : held_(std::move(held)) {}
  summarizer(const summarizer&) = delete;
  summarizer& operator=(const summarizer&) = delete;

  messages::SyncSummary summarize_all() { return summarize({held_.begin(), held_.size()}); }
  // Each part only once, which bounds what a peer can make us send.
  messages::result<messages::SyncSummary> expand(std::uint32_t part);

 private:
  struct span {
    held_items::const_iterator first;
    std::size_t size = 0;
  };

  messages::SyncSummary summarize(span items);

  held_items held_;
  std::vector<span> parts_;  // size 0: expanded
};

// The exporter's side.
class comparison {
 public:
  // Exactly what the importer holds in [from, until). An empty `until` is the end.
  struct listing {
    std::string from;
    std::string until;
    held_items items;
  };

  // `own` is what the exporter would like the importer to hold. Unset: the summary had parts.
  messages::result<std::optional<listing>> receive(const messages::SyncSummary& summary,
                                                   const held_items& own);
  // Without parts if nothing is to be asked now.
  messages::SyncExpand next_request();
  bool is_over() const { return requested_.empty() && differing_.empty(); }

 private:
  struct range {
    std::string from;
    std::string until;
    std::uint32_t part = 0;
    int level = 1;

    bool contains(const std::string& key) const {
      return key >= from && (until.empty() || key < until);
    }
  };

  messages::result<void> compare_parts(const messages::SyncSummary& summary, const range& whole,
                                       const held_items& own);

  std::deque<range> requested_ = std::deque<range>(1);  // the first summary comes unasked
  std::deque<range> differing_;
  std::uint32_t parts_seen_ = 0;
  std::size_t entries_seen_ = 0;
  std::size_t bytes_seen_ = 0;
};

}  // namespace troupe::actors::peering
