// Collects the inputs that a builder cannot do without.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/proxy_config/watch_source.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors::proxy_config {

// Why a configuration cannot be built yet. A denial outranks an error, and that a mere wait.
class missing_input {
 public:
  template <class Response>
  const Response* require(watched<Response> input, std::string_view what) {
    if (input.response != nullptr)
      return input.response;
    const auto waiting = "waiting for " + std::string(what);
    if (input.failure == nullptr)
      note(1, {m::errc::unavailable, waiting});
    else if (input.failure->code == m::errc::forbidden)
      note(3, *input.failure);
    else
      note(2, {m::errc::unavailable, waiting + ": " + m::text_of(*input.failure)});
    return nullptr;
  }
  const std::optional<m::failure>& why() const { return why_; }

 private:
  void note(int rank, m::failure why) {
    if (rank <= rank_)
      return;
    rank_ = rank;
    why_ = std::move(why);
  }

  int rank_ = 0;
  std::optional<m::failure> why_;
};

// Whether a first configuration waits for an input that it could do without. Envoy may be running
// from before this agent's restart, and would lose that part for the moment.
inline bool is_on_its_way(const google::protobuf::Message* response, const m::failure* failure) {
  if (response != nullptr || failure == nullptr)
    return response == nullptr;
  return failure->code != m::errc::forbidden && failure->code != m::errc::bad_request &&
         failure->code != m::errc::failed && failure->code != m::errc::unknown_request;
}

}  // namespace troupe::actors::proxy_config
