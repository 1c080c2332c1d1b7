// The body of an answer as a check shows it: unpacked if it came packed, only its end kept, and no
// more of it looked at than a bound.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "actors/health_prober/probes/bounded_output.hpp"

namespace troupe::actors {

class response_body {
 public:
  // `start_max`: how much of the start is kept as well.
  explicit response_body(std::size_t kept_max, std::size_t start_max = 0)
      : output_(kept_max), start_max_(start_max) {}

  // From here on the body is packed by gzip.
  void unpack();

  // False: it has enough, or what came is not gzip's.
  bool append(std::string_view piece);

  const std::string& text() { return output_.text(); }
  const std::string& start() const { return start_; }
  bool is_corrupt() const { return is_corrupt_; }

 private:
  struct unpacker;

  void keep(std::string_view piece);

  bounded_output output_;
  std::size_t start_max_;
  std::string start_;
  bool is_corrupt_ = false;
  std::shared_ptr<unpacker> unpacker_;  // null: not packed
};

}  // namespace troupe::actors
