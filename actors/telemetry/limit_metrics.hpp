// The counter `limit.reached`, with one series for each name of messages/limit_reached.hpp.
#pragma once

#include <initializer_list>
#include <string_view>

namespace troupe::actors {

// From now on limit_reached() counts in process_metrics(): every limit, or `only` these. The first
// call of a process decides.
void export_limit_metrics(std::initializer_list<std::string_view> only = {});

}  // namespace troupe::actors
