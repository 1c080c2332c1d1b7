// Problems that an actor knows of itself. The problem monitor lists them. Thread-safe.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::actors {

struct condition {
  std::string_view kind;  // a literal; see actors/problems/kinds.cpp
  std::string subject;
  std::string title;
  std::string detail = {};
  bool is_critical = true;
};

// It is logged when it begins, and ends unless it is raised again within `lifetime`.
void raise_condition(condition raised, std::chrono::milliseconds lifetime);
void clear_condition(std::string_view kind, const std::string& subject);
std::vector<condition> current_conditions();

}  // namespace troupe::actors
