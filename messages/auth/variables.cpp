#include "messages/auth/variables.hpp"

#include "messages/go_compat/go_quote.hpp"

namespace troupe::messages::auth {

result<std::string> interpolate(std::string_view text, const variables& known,
                                unknown_variable unknown) {
  std::string out;
  for (auto at = text.find("${"); at != std::string_view::npos; at = text.find("${")) {
    const auto end = text.find('}', at);
    if (end == std::string_view::npos) {
      if (unknown == unknown_variable::omit)
        break;
      return failure{errc::failed, "\"${\" is not closed"};
    }
    std::string name(text.substr(at + 2, end - at - 2));
    name.erase(name.find_last_not_of(' ') + 1).erase(0, name.find_first_not_of(' '));
    out.append(text.substr(0, at));
    if (const auto found = known.find(name); found != known.end())
      out.append(found->second);
    else if (unknown == unknown_variable::refuse)
      return failure{errc::failed, "unknown variable " + go_quote(name)};
    text.remove_prefix(end + 1);
  }
  return out.append(text);
}

}  // namespace troupe::messages::auth
