// Who would have been refused what, while access control is not in force. Thread-safe and bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>

#include "messages/acl/acl.pb.h"
#include "messages/acl/rules.hpp"

namespace troupe::actors {

class noted_refusals {
 public:
  // The first of its kind goes into the log, too.
  void note(const std::string& accessor, std::string_view resource, std::string_view name,
            std::string_view wanted, std::int64_t now_ns);
  // The same for an agent's request that passed only because tokenless agents are allowed.
  void note_agent(messages::AclRefusal refusal);
  messages::AclRefusals all() const;

 private:
  static constexpr std::size_t kinds_max = 10'000;  // what comes after them is not noted

  using kind = std::tuple<std::string, std::string, std::string, std::string, std::string>;

  std::string grouped_name(const messages::AclRefusal& refusal) const;
  // Whether it is the first of its kind.
  bool count(const messages::AclRefusal& refusal);

  mutable std::mutex guard_;
  std::map<kind, messages::AclRefusal> noted_;
};

}  // namespace troupe::actors
