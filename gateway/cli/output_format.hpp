// -format: whether a command shows what it found as text for people, or as JSON for programs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>

#include "gateway/cli/command.hpp"
#include "messages/go_compat/go_flags.hpp"

namespace troupe::gateway::cli {

class output_format {
 public:
  void add_flag(messages::go_flags& flags,
                const std::string& help = "Output format: pretty or json.");
  // read_flags(), which refuses a format that there is not, too.
  std::optional<int> read_flags(const command& self, messages::go_flags& flags,
                                const std::vector<std::string>& args, const terminal& with) const;
  bool is_json() const { return format_ == "json"; }

 private:
  std::string format_ = "pretty";
};

// Indented as the API does it for ?pretty.
void show_json(const boost::json::value& what, const terminal& with);
// An answer of the API; as it came if it is no JSON.
void show_json(std::string_view answer, const terminal& with);

}  // namespace troupe::gateway::cli
