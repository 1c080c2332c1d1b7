// How builders read their inputs. Each way records that an input is unknown.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/mesh/proxy_config/watch_source.hpp"
#include "messages/error_reason.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors::proxy_config {

// The servers have rules that this agent cannot enforce. It is no fault of the token.
inline bool is_unenforceable(const m::failure* why) {
  return why != nullptr && why->code == m::errc::forbidden &&
         why->reason == m::error_reason::servers_not_upgraded;
}

// Why a configuration cannot be built yet. A denial outranks an error, and that a mere wait.
class missing_input {
 public:
  template <class Response>
  const Response* require(watched<Response> input, std::string_view what) {
    const Response* value = nullptr;
    input.match([&](const Response& found) { value = &found; },
                [&](absent_value absent) { note(what, &absent.why); },
                [&](unknown_value unknown) {
                  has_unknown_ = true;
                  note(what, unknown.why);
                });
    return value;
  }
  // For an input that may be absent, but not unknown.
  template <class Response>
  const Response* unless_absent(watched<Response> input, std::string_view what) {
    return input.is_absent() ? nullptr : require(input, what);
  }

  const std::optional<m::failure>& why() const { return why_; }
  bool has_unknown() const { return has_unknown_; }

 private:
  void note(std::string_view what, const m::failure* why) {
    const auto waiting = "waiting for " + std::string(what);
    if (why == nullptr)
      note(1, {m::errc::unavailable, waiting});
    else if (why->code == m::errc::forbidden)
      note(3, *why);
    else
      note(2, {m::errc::unavailable, waiting + ": " + m::text_of(*why)});
  }
  void note(int rank, m::failure why) {
    if (rank <= rank_)
      return;
    rank_ = rank;
    why_ = std::move(why);
  }

  int rank_ = 0;
  bool has_unknown_ = false;
  std::optional<m::failure> why_;
};

// `Part` is a ProxyTarget or a ProxyUpstream.
template <class Part>
void set_problem(Part& part, m::error_reason reason, std::string text) {
  part.set_problem(std::move(text));
  part.set_problem_reason(
      std::string(reason == m::error_reason::none ? "" : m::reason_name(reason)));
}

// For an input that only this part needs. Null: the part says why, and whether it is unknown.
template <class Response, class Part>
const Response* require_for(Part& part, watched<Response> input, std::string_view what) {
  const Response* value = nullptr;
  const auto mark = [&](const m::failure* why, bool is_unknown) {
    part.set_unknown(is_unknown);
    part.set_pending(why == nullptr);
    if (why == nullptr)
      set_problem(part, {}, "waiting for " + std::string(what));
    else
      set_problem(part, m::effective_reason(*why), m::text_of(*why));
  };
  input.match([&](const Response& found) { value = &found; },
              [&](absent_value absent) { mark(&absent.why, false); },
              [&](unknown_value unknown) { mark(unknown.why, true); });
  return value;
}

}  // namespace troupe::actors::proxy_config
