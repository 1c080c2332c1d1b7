// The elements of a self-contained HTML page. Each escapes the text that it is given.
#pragma once

#include <string>
#include <vector>

namespace troupe::gossip_scale::html {

using row = std::vector<std::string>;

std::string element(const char* tag, const std::string& text);
std::string list(const std::vector<std::string>& items);
// The first row and the first column are headers. A cell's second line is set in small type.
std::string table(const std::vector<row>& rows);
// `body` is markup.
std::string document(const std::string& title, const std::string& body);

}  // namespace troupe::gossip_scale::html
