// A JSON array of shared rows, rendered and compressed in segments. The next version of the array
// reuses each segment whose rows are unchanged. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "actors/rpc/results/shared_row.hpp"
#include "gateway/http/api_response.hpp"

namespace troupe::gateway {

struct row_format {
  bool pretty = false;
  bool gzip = false;
  // An array of this row alone. Unset: rows appear as shared_row::json() has them.
  std::function<std::string(const actors::row_ptr&)> render_alone = {};
};

class row_array {
 public:
  // Sets the body of `response` to `rows`, of which there is at least one. A short array becomes a
  // plain body, uncompressed. `previous` had the same format.
  static row_array render(std::span<const actors::row_ptr> rows, const row_format& format,
                          const row_array& previous, api_response& response);

  // Its memory, with that of the body. It keeps no row alive.
  std::size_t bytes() const;

 private:
  struct segment;
  class builder;

  std::vector<std::shared_ptr<const segment>> segments_;
};

}  // namespace troupe::gateway
