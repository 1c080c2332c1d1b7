// Which writes make a copy of the keys of another datacenter. Pure.
//
// A copied key bears its origin. It is changed and deleted as it is there; a key that was written
// here is never touched, and one that was copied from here is never copied back.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "messages/kv/kv.pb.h"

namespace troupe::actors::replication {

struct copy_way {
  std::string from;
  std::string to;
  std::string prefix;
};

using entries = google::protobuf::RepeatedPtrField<messages::KvEntry>;

// The write that brings one key up to date; none: it is, or it is not ours to change. `there`,
// `here`: the key as it is at either end; null: it is not there.
std::optional<messages::KvWrite> copy_key(const copy_way& way, const messages::KvEntry* there,
                                          const messages::KvEntry* here);

// For all keys under the prefix; both lists are sorted by key.
std::vector<messages::KvWrite> copy_all(const copy_way& way, const entries& there,
                                        const entries& here);

// Compares both sides page by page, and holds at most one page of each.
class paged_comparison {
 public:
  struct side {
    entries rows;          // read, and not compared yet
    std::string last;      // the next page begins after this key
    bool is_read = false;  // up to its end

    bool needs_page() const { return rows.empty() && !is_read; }
    void add(messages::KvEntries& page);
  };
  side source;
  side replica;

  bool is_done() const {
    return source.is_read && replica.is_read && source.rows.empty() && replica.rows.empty();
  }
  // For the keys that both sides have been read up to. Neither side may need a page.
  std::vector<messages::KvWrite> take_writes(const copy_way& way);

  // Keys of the source that are not replicated because the replica has its own.
  std::size_t shadowed() const { return shadowed_; }
  const std::string& first_shadowed() const { return first_shadowed_; }

 private:
  std::size_t shadowed_ = 0;
  std::string first_shadowed_;
};

}  // namespace troupe::actors::replication
