// What people are told of a failure: the one place where a cause becomes a text.
#pragma once

#include <string>

#include "messages/result.hpp"

namespace troupe::messages {

// A read waited in vain for a follower to apply what the leader had committed.
inline failure catch_up_timed_out() {
  return {errc::timed_out, "timed out waiting for the state to catch up"};
}

// A refusal may say on a line of its own why, for those who may know: not part of the text.
inline std::string reason_of(const failure& why) {
  const auto end = why.code == errc::forbidden ? why.detail.find('\n') : std::string::npos;
  return end == std::string::npos ? std::string() : why.detail.substr(end + 1);
}

// The words are Consul's.
inline std::string text_of(const failure& why) {
  switch (why.code) {
    case errc::forbidden:
      return why.detail.substr(0, why.detail.find('\n'));
    case errc::no_path:
      return "No path to datacenter";
    case errc::no_server:
      return why.detail.empty() ? "Remote DC has no server currently reachable" : why.detail;
    case errc::not_leader:  // it led when the request came; the detail is an id of ours
      return "node is not the leader";
    case errc::not_sent:
      return "rpc error getting client: " + why.detail;
    case errc::maybe_done:
      return "rpc error making call: " + why.detail;
    default:
      return why.detail;
  }
}

}  // namespace troupe::messages
