// The feature level and error reasons of KV history.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::messages {

inline constexpr unsigned kv_history_feature_level = 9;
// Watches, shadows, undo, the purge of one key, and the rules for keys that a session holds.
inline constexpr unsigned kv_review_feature_level = 10;

namespace reasons {

// No tracked prefix covers the keys
inline constexpr named_reason not_tracked{34, "not_tracked"};
// The index was trimmed, purged or lost in a restore
inline constexpr named_reason history_gone{35, "history_gone"};
inline constexpr named_reason concurrent_change{36, "concurrent_change"};
inline constexpr named_reason key_locked{37, "key_locked"};
inline constexpr named_reason would_empty_prefix{38, "would_empty_prefix"};

inline constexpr named_reason of_kv_history[] = {not_tracked, history_gone, concurrent_change,
                                                 key_locked, would_empty_prefix};

}  // namespace reasons

}  // namespace troupe::messages
