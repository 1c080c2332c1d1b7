// What somebody may have meant who typed a word that does not exist.
#pragma once

#include <string_view>
#include <vector>

namespace troupe::messages {

// The candidate that the fewest typing errors make into `word`, or that begins with it; empty if
// none is near enough to be meant. Of equals, the first.
std::string_view nearest_word(std::string_view word,
                              const std::vector<std::string_view>& candidates);

}  // namespace troupe::messages
