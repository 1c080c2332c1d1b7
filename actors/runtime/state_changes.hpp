// What whoever has brought something into the state asks the state machine for.
#pragma once

#include "messages/change_set.pb.h"

namespace troupe::actors {

// Word of the whole state being another one: it may lack what was done before.
inline messages::SubscribeToChanges subscription_to_everything() {
  messages::SubscribeToChanges wanted;
  wanted.set_of_everything(true);
  return wanted;
}

}  // namespace troupe::actors
