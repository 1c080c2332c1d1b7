// What ?stream makes of the answers to a question that is asked again and again: Server-Sent
// Events. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/streams/row_names.hpp"

namespace troupe::gateway {

// Appends one event. `id` is what its client names to go on behind it.
void add_event(std::string& out, std::string_view type, std::uint64_t id, std::string_view data);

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
  // Never empty: somebody between may want to see that the connection lives.
  virtual std::string events_of(api_response& answer, answer_indexes indexes) = 0;
  // A refusal ends the stream with this; empty: it is asked again after a while.
  virtual std::string last_event(const api_response& /*refusal*/) const { return {}; }
};

// By what ?stream asks for: each state as a whole, or ?stream=changes. `names` of the answer's
// rows.
std::unique_ptr<event_maker> make_events(const api_request& asked, row_names names);

}  // namespace troupe::gateway
