// What ?stream makes of the answers to a question that is asked again and again: Server-Sent
// Events. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/streams/event_framing.hpp"
#include "gateway/http/streams/row_names.hpp"
#include "gateway/http/streams/stream_memo.hpp"

namespace troupe::gateway {

// Before changes of which some may be missing. A comment, which no client mistakes for a change.
inline constexpr std::string_view compacted_word =
    ": behind: of each row only the last change follows\n\n";

// The indexes of an answer and of the one before it; 0: there was none.
struct answer_indexes {
  std::uint64_t before = 0;
  std::uint64_t now = 0;
};

class event_maker {
 public:
  virtual ~event_maker() = default;

  // Whether the question takes ?stream with it.
  virtual bool asks_for_changes() const { return false; }
  // What the next question says beside its index, each with & before it.
  virtual std::string parameters() const { return {}; }
  // Never empty: somebody between may want to see that the connection lives. The answer has been
  // through share_body().
  virtual event_text events_of(const api_response& answer, answer_indexes indexes) = 0;
  // Whether events_of() has to go through the whole body; false if another stream has done so.
  virtual bool reads_body(const api_response& /*answer*/, answer_indexes /*indexes*/) const {
    return false;
  }
  // How much of it, if it does.
  virtual std::size_t bytes_to_read(const api_response& answer) const { return answer.body_size(); }
  // A refusal ends the stream with this; empty: it is asked again after a while.
  virtual std::string last_event(const api_response& /*refusal*/) const { return {}; }
};

// By what ?stream asks for: each state as a whole, or ?stream=changes. `names` of the answer's
// rows.
std::unique_ptr<event_maker> make_events(const api_request& asked, row_names names);

// Makes sure that the body is in shared_body or segments, and has a memo.
void share_body(api_response& answer);

// The parameters of the queries that a stream makes. `index`: what the client has seen; 0: nothing.
std::vector<query_parameter> stream_query(const api_request& asked, std::uint64_t index);

// The longest silence on the stream; ?wait shortens it.
std::chrono::nanoseconds keep_alive_interval(const api_request& asked);

}  // namespace troupe::gateway
