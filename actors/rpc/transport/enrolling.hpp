// How a node without a certificate asks a server for one: over a connection of its own, before it
// has actors.
#pragma once

#include "actors/rpc/transport/handshake.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::actors::link {

// Waits for the answer, at most for the plan's time and as long again. Fails with errc::io and the
// end of a sentence if there was none, else as the server said.
messages::result<messages::Enrolled> enroll_at(dial_plan plan,
                                               const messages::EnrollRequest& request);

}  // namespace troupe::actors::link
