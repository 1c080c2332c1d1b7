// ?filter= over the entries of one kind.
#pragma once

#include <cstddef>
#include <string_view>

#include "messages/config_entry/config_entry.pb.h"
#include "messages/filter/expression.hpp"
#include "messages/result.hpp"

namespace troupe::messages::config_entries {

class entry_filter {
 public:
  // Fails as filter::expression does, and where entries of several kinds are asked for.
  static result<entry_filter> compile(std::string_view kind, std::string_view text);

  bool matches(const ConfigEntry& entry) const;
  std::size_t cost() const { return by_.cost(); }

 private:
  explicit entry_filter(filter::expression by) : by_(std::move(by)) {}

  filter::expression by_;
};

}  // namespace troupe::messages::config_entries
