// Which intention decides about a connection. The agent, the CLI and the built-in proxy all ask
// here.
#pragma once

#include <string_view>

#include "messages/mesh/intention.pb.h"

namespace troupe::messages::intentions {

inline constexpr std::string_view any_service = "*";

struct decision {
  bool is_allowed = false;
  const Intention* rule = nullptr;  // null: the default decided
  bool needs_l7 = false;            // the rule is about requests, so a mere connection is denied
};

// `matching`: the intentions of one destination, highest precedence first. `source` is a service of
// this cluster. An allow applies to its exact spelling only, any other rule in any case.
decision decide(const google::protobuf::RepeatedPtrField<Intention>& matching,
                std::string_view source, bool default_allow);

// Whether the rule is about that source, in the sense of decide().
bool applies_to(const Intention& rule, std::string_view source);

}  // namespace troupe::messages::intentions
