// Delivers a large list once a worker has compressed it.
#pragma once

#include <caf/fwd.hpp>

#include "actors/rpc/results/encoded_answer.hpp"

namespace troupe::actors::reads {

// `response` has only its meta.
void deliver_after_encoding(io_thread& home, const written_ptr& written,
                            const messages::RequestContext& asked, caf::response_promise promise,
                            caf::message response);

}  // namespace troupe::actors::reads
