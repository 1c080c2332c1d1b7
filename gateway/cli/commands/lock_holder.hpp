// Holds a lock by a session of its own: takes it, watches that it is still held, gives it back.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/attention.hpp"
#include "gateway/cli/commands/lock_claim.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

class lock_holder {
 public:
  // The client outlives it, and serves nobody else meanwhile.
  lock_holder(api_client& client, std::unique_ptr<lock_claim> claim, std::int64_t retries)
      : client_(&client), claim_(std::move(claim)), retries_(retries) {}
  // Ends the session, and with it whatever it still holds.
  ~lock_holder();
  lock_holder(const lock_holder&) = delete;
  lock_holder& operator=(const lock_holder&) = delete;

  // Waits for it; false: something else called, or the time was over.
  messages::result<bool> take(const std::string& session_name, attention& minding);
  // Renews the session until the lock is lost, and returns why. Returns empty once a descriptor is
  // readable or `is_done` returns true; that is called every `poll_interval`, even during requests.
  std::string keep(const std::vector<int>& descriptors, const std::function<bool()>& is_done);
  static constexpr std::chrono::milliseconds poll_interval{100};
  messages::result<void> give_back();
  // Removes what nobody needs; false: others do.
  messages::result<bool> clean_up();

 private:
  messages::result<void> begin_session(const std::string& name);
  // Only if it is time. False: the session is over.
  bool renew();

  api_client* client_;
  std::unique_ptr<lock_claim> claim_;
  std::int64_t retries_;
  std::string session_;  // empty: none yet
  attention::clock::time_point renewed_;
};

}  // namespace troupe::gateway::cli
