// The web page, built into the program from the files beside this one.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

namespace troupe::gateway::ui {

// "index.html", "app.js" ...
std::optional<std::string_view> find_file(std::string_view name);

// The JSON files of deploy/docs/reference, built in the same way.
std::optional<std::string_view> find_reference(std::string_view name);
// "dns.md", "reference/limits.md" ...
std::optional<std::string_view> find_manual_page(std::string_view name);

}  // namespace troupe::gateway::ui
