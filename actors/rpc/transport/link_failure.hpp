// A failure as it travels between nodes.
#pragma once

#include "messages/cluster/feature_level.hpp"
#include "messages/cluster/link.pb.h"
#include "messages/legacy_errors.hpp"

namespace troupe::actors::link {

inline void encode_failure(const messages::failure& why, messages::LinkFailure& out) {
  out.set_code(static_cast<int>(why.code));
  out.set_detail(why.detail);
  out.set_reason(static_cast<std::uint32_t>(why.reason));
}

inline messages::failure decode_failure(const messages::LinkFailure& sent) {
  messages::failure why{static_cast<messages::errc>(sent.code()), sent.detail()};
  why.reason =
      sent.has_reason() ? messages::reason_numbered(sent.reason()) : messages::legacy_reason(why);
  // An older leader cannot name the remedy. 0.12.0 gives no reason for a command that it lacks.
  if ((!sent.has_reason() || why.reason == messages::error_reason::none) &&
      messages::legacy_reason(why) == messages::error_reason::upgrade_not_finalized)
    return messages::needs_finalized_upgrade();
  return why;
}

}  // namespace troupe::actors::link
