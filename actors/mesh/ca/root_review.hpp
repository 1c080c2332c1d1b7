// What the leader changes about the CA's roots of its own accord, and what it logs about their
// expiry. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "messages/ca/connect.pb.h"
#include "messages/ca/lifecycle.hpp"

namespace troupe::actors {

struct root_review_terms {
  bool signs_nodes = false;
  bool is_secondary = false;
  std::int64_t now_unix_s = 0;
};

struct root_change {
  messages::CaConfigure request;
  std::string outcome;  // for the log
};

// `local`: the CA on the leader's disk. Unset: nothing is to change.
std::optional<root_change> review_roots(const messages::CaRoots& roots,
                                        const std::optional<messages::CaRootSet>& local,
                                        const root_review_terms& terms);

class expiry_announcer {
 public:
  // A new notice at once, the same one again every hour.
  std::optional<messages::certificates::expiry_notice> due(const messages::CaRoots& roots,
                                                           std::int64_t now_unix_s);

 private:
  std::string last_text_;
  std::int64_t last_unix_s_ = 0;
};

}  // namespace troupe::actors
