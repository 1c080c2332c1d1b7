// What whoever has brought something into the state asks the state machine for.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>

#include "messages/change_set.pb.h"

namespace troupe::actors {

// Word of the whole state being another one: it may lack what was done before.
inline messages::SubscribeToChanges subscription_to_everything() {
  messages::SubscribeToChanges wanted;
  wanted.set_of_everything(true);
  return wanted;
}

// Also the batches that touch a topic with one of these prefixes. Other writes wake no thread.
inline messages::SubscribeToChanges subscription_to(
    std::initializer_list<std::string_view> topic_prefixes) {
  auto wanted = subscription_to_everything();
  for (const auto prefix : topic_prefixes)
    wanted.add_topic_prefixes(std::string(prefix));
  return wanted;
}

}  // namespace troupe::actors
