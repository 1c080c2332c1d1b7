// The keys that the input of `kv apply` stands for.
#pragma once

#include <optional>
#include <string>

#include "gateway/cli/command.hpp"
#include "messages/kv/kv_history.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// Adds them under the prefix of `change`. `path` is a file, a folder, or "-" for standard input.
// `exported_from` is the prefix of the keys in an export, if it is another one.
messages::result<void> read_wanted_keys(const std::string& path,
                                        const std::optional<std::string>& exported_from,
                                        const terminal& with, messages::KvApply& change);

}  // namespace troupe::gateway::cli
