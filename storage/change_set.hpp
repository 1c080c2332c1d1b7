// Which parts of the state a batch touched: what wakes blocking queries. A topic is a text; whoever
// waits names the topics its answer depends on.
//
// A batch touches a topic only if a row behind it changed: an equal write touches nothing. Two
// bounds keep a batch's set small, and both err towards waking too many: a DELETE_TREE of more than
// limits kv_topics_per_tree_max keys names its prefix in `subtrees` in place of its keys, and a set
// of more than change_set_topics_max topics becomes `everything`.
#pragma once

#include <chrono>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/catalog/timeline.pb.h"
#include "messages/change_set.pb.h"
#include "storage/lmdb/key.hpp"

namespace troupe::storage {

inline constexpr std::size_t kv_topics_per_tree_max = 1000;
inline constexpr std::size_t change_set_topics_max = 65'536;

// Features declare theirs with their tables. Those of keys are also matched by prefix.
namespace topics {

// A key of the store. A watcher of a prefix waits for every topic that starts with kv(prefix).
inline std::string kv(std::string_view key) {
  return "kv/" + std::string(key);
}
// Every topic of the store starts with it, and no other does.
inline constexpr std::string_view kv_prefix = "kv/";

}  // namespace topics

// A key whose lock's holder came to its end: nobody is to lock it for a while (behaviour as in
// Consul 1.22.7). Time is no part of the state, so whoever lets locks pass keeps count of it.
struct lock_delay {
  std::string key;
  std::chrono::nanoseconds delay{0};

  bool operator==(const lock_delay&) const = default;
};

// Each change of some rows after one index and up to another, in order.
struct known_changes {
  std::vector<const messages::RowChange*> rows;
  std::uint64_t up_to = 0;
};

struct change_set {
  std::set<std::string> topics;
  // Every topic that starts with one of these was touched. A watcher of topic T is woken if T
  // starts with a subtree; a watcher of all topics under P also if a subtree starts with P.
  std::set<std::string> subtrees;
  bool everything = false;  // the whole state was replaced, or too much to name
  std::vector<lock_delay> lock_delays;
  std::vector<messages::TimelineEntry> told;  // of the timeline, for the log
  // For streams: each version of a key, and on request of instances and of the list of services.
  std::vector<messages::RowChange> rows;
  bool lacks_catalog_rows = false;

  void add_row(std::string topic, std::uint64_t index, std::string row) {
    if (everything)
      return;
    auto& added = rows.emplace_back();
    added.set_topic(std::move(topic));
    added.set_index(index);
    added.set_row(std::move(row));
  }

  void touch(std::string topic) {
    if (everything)
      return;
    topics.insert(std::move(topic));
    if (topics.size() > change_set_topics_max)
      touch_everything();
  }
  void touch_subtree(std::string prefix) {
    if (!everything)
      subtrees.insert(std::move(prefix));
  }
  void touch_everything() {
    everything = true;
    topics.clear();
    subtrees.clear();
    rows.clear();
  }
  // Adds what another one touched.
  void absorb(change_set other) {
    if (other.everything)
      touch_everything();
    for (const auto& topic : other.topics)
      touch(topic);
    for (const auto& subtree : other.subtrees)
      touch_subtree(subtree);
    for (auto& each : other.lock_delays)
      lock_delays.push_back(std::move(each));
    for (auto& each : other.rows)
      rows.push_back(std::move(each));
    lacks_catalog_rows = lacks_catalog_rows || other.lacks_catalog_rows;
    for (auto& each : other.told)
      told.push_back(std::move(each));
  }
  bool empty() const { return topics.empty() && subtrees.empty() && !everything; }

  // Whether a watcher of one topic is to be woken.
  bool touches(std::string_view topic) const {
    if (everything || topics.contains(std::string(topic)))
      return true;
    for (const auto& subtree : subtrees) {
      if (topic.starts_with(subtree))
        return true;
    }
    return false;
  }
  // Whether a watcher of all topics that start with `prefix` is to be woken.
  bool touches_under(std::string_view prefix) const {
    if (everything)
      return true;
    const auto next = topics.lower_bound(std::string(prefix));
    if (next != topics.end() && next->starts_with(prefix))
      return true;
    for (const auto& subtree : subtrees) {
      if (subtree.starts_with(prefix) || prefix.starts_with(subtree))
        return true;
    }
    return false;
  }
};

}  // namespace troupe::storage
