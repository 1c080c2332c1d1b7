// The log commands of atomic changes and of KV history.
#pragma once

#include <string_view>

#include "messages/cluster/feature_level.hpp"
#include "messages/kv/history_feature.hpp"
#include "messages/kv/kv_change.hpp"
#include "storage/apply.hpp"

namespace troupe::storage {

template <>
struct command_traits<messages::KvApply> : with_space_policy<on_full_disk::refused>, with_author {
  static unsigned feature_level(const messages::KvApply& command) {
    return messages::needs_kv_review(command) ? messages::kv_review_feature_level
                                              : messages::kv_history_feature_level;
  }
  static messages::CommandResult apply(apply_context& batch, messages::KvApply& command);
};

template <>
struct command_traits<messages::KvResolve> : at_feature_level<messages::kv_review_feature_level>,
                                             with_space_policy<on_full_disk::accepted>,
                                             with_author {
  static messages::CommandResult apply(apply_context& batch, messages::KvResolve& command);
};

template <>
struct command_traits<messages::KvTrackingWrite> : with_author {
  static unsigned feature_level(const messages::KvTrackingWrite& command) {
    return command.verb() == messages::KvTrackingWrite::PURGE_KEY
               ? messages::kv_review_feature_level
               : messages::kv_history_feature_level;
  }
  static space_policy space(const messages::KvTrackingWrite& command) {
    const bool tracks = command.verb() == messages::KvTrackingWrite::TRACK;
    return {tracks ? on_full_disk::refused : on_full_disk::accepted};
  }
  static messages::CommandResult apply(apply_context& batch, messages::KvTrackingWrite& command);
  static std::string_view unknown_part(const messages::KvTrackingWrite& command) {
    return messages::KvTrackingWrite::Verb_IsValid(command.verb()) ? "" : "a KV history operation";
  }
};

template <>
struct command_traits<messages::KvHistoryTrim>
    : at_feature_level<messages::kv_history_feature_level>,
      with_space_policy<on_full_disk::accepted_from_agents>,
      without_author {
  static messages::CommandResult apply(apply_context& batch, messages::KvHistoryTrim& command);
};

}  // namespace troupe::storage
