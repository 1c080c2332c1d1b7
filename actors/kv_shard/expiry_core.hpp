// When the leader looks for keys whose time is over. Pure: time comes in with each call.
//
//   idle --the first end has come, or another was written--> looking --> deleting --> looking ...
//
// It keeps no list: the state has the keys by their ends, so a look costs what is over.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

namespace troupe::actors::expiry {

using time_point = std::chrono::steady_clock::time_point;
using std::chrono::nanoseconds;

class expiry_core {
 public:
  // Whatever came to its end in the meantime is deleted at once.
  void lead(time_point now);
  void follow();
  bool leads() const { return leads_; }

  // A key was given an end, or the whole state is another one.
  void changed(time_point now);

  // When begin() is to be called; max(): not before something else happens.
  time_point next_look() const;
  // Whether to look at the state now. found() has to follow.
  bool begin(time_point now);
  // So many deletions are under way, each of which has to be answered; and how long it is until the
  // first end that has not come. Unset: there is none.
  void found(std::size_t deletions, std::optional<nanoseconds> until_next, time_point now);
  void deleted(time_point now);
  // Whether it is the first failure since found().
  bool failed(time_point now);

 private:
  void one_answered(time_point now);

  bool leads_ = false;
  time_point due_ = time_point::max();
  std::size_t under_way_ = 0;
  bool has_failed_ = false;  // one of those under way
  nanoseconds retry_{0};
};

}  // namespace troupe::actors::expiry
