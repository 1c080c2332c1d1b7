// The log commands of intentions.
#pragma once

#include "storage/apply.hpp"

namespace troupe::storage {

template <>
struct command_traits<messages::IntentionWrite> : at_feature_level<7> {
  static messages::CommandResult apply(apply_context& /*batch*/,
                                       messages::IntentionWrite& /*command*/) {
    return refused("not available in this version of troupe");
  }
};

template <>
struct command_traits<messages::ConnectionsObserved> : at_feature_level<7> {
  static messages::CommandResult apply(apply_context& /*batch*/,
                                       messages::ConnectionsObserved& /*command*/) {
    return refused("not available in this version of troupe");
  }
};

template <>
struct command_traits<messages::ObservedConnectionsClear> : at_feature_level<7> {
  static messages::CommandResult apply(apply_context& /*batch*/,
                                       messages::ObservedConnectionsClear& /*command*/) {
    return refused("not available in this version of troupe");
  }
};

}  // namespace troupe::storage
