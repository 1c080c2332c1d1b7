// What is written to the key/value store for a lock, as Consul's own clients do it, so that theirs
// and ours exclude each other:
//
//   one holder     PREFIX/.lock       locked by the holder's session
//   several        PREFIX/<session>   locked, by each who wants to hold it
//                  PREFIX/.lock       who holds it (lock_slots), changed only as it was read
//
// Each step is a few requests. Failures say what could not be done.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gateway/cli/api_client.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// What there is of the lock's keys.
struct lock_view {
  std::vector<messages::KvEntry> entries{};
  std::uint64_t index = 0;  // to wait for what comes after it
};

class lock_claim {
 public:
  enum class attempt : std::uint8_t {
    taken,
    held_by_others,  // to be tried again once there is news
    outrun,          // somebody else was quicker: to be tried again at once
    delayed,         // nobody holds it, but it was lost a moment ago: to be tried again soon
  };

  virtual ~lock_claim() = default;

  // What is to become of its keys when the session ends by itself.
  virtual std::string session_behavior() const = 0;
  virtual messages::result<void> announce(const std::string& session) = 0;
  virtual messages::result<lock_view> look(api_client::parameters query) const = 0;
  virtual messages::result<attempt> try_to_take(const lock_view& seen,
                                                const std::string& session) = 0;
  virtual bool is_held(const lock_view& seen, const std::string& session) const = 0;
  virtual messages::result<void> give_back(const std::string& session) = 0;
  // Removes what stays behind; false: others use it.
  virtual messages::result<bool> clean_up() = 0;
};

// The client outlives the claim.
std::unique_ptr<lock_claim> claim_alone(const api_client& client, const std::string& prefix);
std::unique_ptr<lock_claim> claim_slot(const api_client& client, const std::string& prefix,
                                       std::int64_t limit);

}  // namespace troupe::gateway::cli
