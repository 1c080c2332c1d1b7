// The rows of an answer that are wanted stay, in their order.
#pragma once

#include <algorithm>

namespace troupe::actors::reads {

// Whether others have gone.
template <class Rows, class Predicate>
bool keep_if(Rows& rows, const Predicate& is_wanted) {
  const auto rest =
      std::remove_if(rows.begin(), rows.end(), [&](const auto& row) { return !is_wanted(row); });
  const bool left_out = rest != rows.end();
  rows.erase(rest, rows.end());
  return left_out;
}

}  // namespace troupe::actors::reads
