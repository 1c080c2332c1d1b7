// Who waits for the results of the batch that is being applied. The raft_peer leaves them here with
// the batch, and the state machine answers them itself: that is a thread less to wake before the
// answer.
//
// Only one of the two touches them at a time: the batch hands them over, its answer gives them
// back.
#pragma once

#include <cstddef>
#include <vector>

#include <caf/response_promise.hpp>

#include "actors/runtime/elapsed_clock.hpp"
#include "actors/telemetry/metrics.hpp"

namespace troupe::actors::raft {

struct awaited_result {
  std::size_t place;  // of its entry in the batch
  caf::response_promise promise;
  sample_metric* measure;  // of the command's kind; may be null
  elapsed_clock::time_point since;
};

using awaited_results = std::vector<awaited_result>;

}  // namespace troupe::actors::raft
