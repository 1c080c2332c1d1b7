// Members that want the name of one that is dead, but not long enough yet for its name to be free.
// Each claim is kept until then, so that all members give the name away when they may, and nobody
// waits for the claimant to speak again. One claim a name, the last. No clock.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "actors/gossip_member/swim/member_directory.hpp"
#include "actors/gossip_member/swim/swim_types.hpp"

namespace troupe::actors::gossip::swim {

class name_claims {
 public:
  explicit name_claims(member_directory& directory) : directory_(directory) {}
  ~name_claims();
  name_claims(const name_claims&) = delete;
  name_claims& operator=(const name_claims&) = delete;

  std::size_t size() const { return waiting_.size(); }
  // An alive of another address than the dead one's, whose name is free at `due`.
  void keep(const update& claim, time_point due);
  // max(): none waits.
  time_point next_due() const { return next_due_; }
  // One that is to be heard again now. What it names is good until the output is carried out.
  std::optional<update> take_due(time_point now);

 private:
  struct waiting_claim {
    update claim;
    time_point due;
  };

  void release(const update& claim);
  void find_next();

  member_directory& directory_;
  time_point next_due_ = time_point::max();
  std::vector<waiting_claim> waiting_;
};

}  // namespace troupe::actors::gossip::swim
