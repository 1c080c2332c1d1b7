// How a node without a certificate requests one: over connections of its own, without actors.
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "actors/rpc/transport/handshake.hpp"
#include "messages/ca/enrollment.pb.h"

namespace troupe::actors::link {

// Sends one request to servers in turn, without waiting for an earlier one to time out.
class enrollment_race {
 public:
  struct outcome {
    socket_address server;
    messages::result<messages::Enrolled> response;  // errc::io: there was none
  };

  // A server has the plan's time for the handshake, and as long again for its response.
  enrollment_race(dial_plan plan, const messages::EnrollRequest& request);
  ~enrollment_race();
  enrollment_race(const enrollment_race&) = delete;
  enrollment_race& operator=(const enrollment_race&) = delete;

  // Ignores an address that it has had before.
  void add(const socket_address& server);
  // Waits at most that long for an event. Returns the attempts that have ended.
  std::vector<outcome> advance(std::chrono::milliseconds wait);

  // Every address has had its outcome.
  bool is_over() const;
  // Every address has been dialed, and those that remain are probably dead.
  bool is_stalled() const;

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace troupe::actors::link
