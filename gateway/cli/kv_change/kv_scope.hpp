// Which keys the argument of a history command means: with a final slash a folder, else one key.
#pragma once

#include <string>

#include "gateway/cli/command_context.hpp"
#include "messages/kv/kv_history.pb.h"

namespace troupe::gateway::cli {

// For a command that takes only folders, where a missing final slash is added. "/" is all keys.
messages::KvScope folder_scope(std::string name);
messages::KvScope key_scope(std::string name);
// Of the command's only argument. Fails if it names a key without history beside a folder with one.
messages::result<messages::KvScope> scope_argument(const command_context& ctx);

// Whether it is tracked, and has had no key at any index that is kept.
bool is_unknown_name(const api_client& client, const messages::KvScope& scope);

api_client::parameters scope_query(const messages::KvScope& scope);
// As it is typed.
std::string scope_text(const messages::KvScope& scope);

// As failed_request(), and names the way out where only the command knows it.
int failed_kv_request(const terminal& with, std::string_view doing, const messages::failure& why);

}  // namespace troupe::gateway::cli
