// What the ACL commands share: common flags, ID lookup, and a request with its output.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/acl_format.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

using texts = std::vector<std::string>;

// A kind of ACL object that is addressed by a UUID.
struct acl_kind {
  const char* name;  // as in /v1/acl/NAME/ID
  const char* list_path;
  const char* id_field;
};
inline constexpr acl_kind token_kind{"token", "/v1/acl/tokens", "AccessorID"};
inline constexpr acl_kind policy_kind{"policy", "/v1/acl/policies", "ID"};
inline constexpr acl_kind role_kind{"role", "/v1/acl/roles", "ID"};
inline constexpr acl_kind binding_rule_kind{"binding-rule", "/v1/acl/binding-rules", "ID"};

// A command's request, from its flags to what is shown.
class acl_request {
 public:
  // For commands that print no object.
  static constexpr const char* format_unused = "Accepted for compatibility; has no effect.";

  explicit acl_request(command_context& ctx,
                       const char* format_help = "Output format: pretty or json.")
      : ctx_(ctx) {
    ctx_.flags.add("format", &format, format_help);
  }

  // For commands that show rows.
  void add_meta() {
    ctx_.flags.add("meta", &with_meta, "Also show the hash and the Raft indexes.");
  }
  std::optional<int> parse();
  int send(const std::string& method, const std::string& path, const std::string& body,
           const std::string& doing, show_row how) const {
    const auto answer = ctx_.client.expect<boost::json::value>(method, path, {}, body);
    return answer ? show(*answer, how) : failed_request(ctx_, doing, answer.error());
  }
  // Whatever is answered: as text for people, or as it came.
  int show(const typed_response<boost::json::value>& response, show_row how) const;
  // A row as it is, without what servers write into it.
  messages::result<boost::json::object> present(const std::string& path) const;
  // The full ID for `id`, which may be a unique prefix or a built-in name. If `id` is empty, the
  // policy or role is looked up by `name`.
  messages::result<std::string> id_of(const acl_kind& kind, const std::string& id,
                                      const std::string& name = {}) const;

  std::string format = "pretty";
  bool with_meta = false;  // its hash and indexes, too

 private:
  command_context& ctx_;
};

template <const char* const* path, show_row how>
int list_all(command_context& ctx) {
  acl_request request(ctx);
  request.add_meta();
  if (const auto done = request.parse())
    return *done;
  return request.send("GET", *path, {}, "Failed to retrieve the list", how);
}

}  // namespace troupe::gateway::cli
