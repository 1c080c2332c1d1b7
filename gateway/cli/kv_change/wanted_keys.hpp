// The keys that the input of `kv apply` stands for.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway/cli/command.hpp"
#include "messages/kv/kv_history.pb.h"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// What a file or folder says beyond its keys. Names have the prefix, and no final slash.
struct input_shape {
  using names = std::set<std::string, std::less<>>;

  names values;
  names lists;  // but those inside another
  names maps;
  std::vector<std::string> empty_values;
  std::vector<std::string> inexpressible;  // a sentence for each thing that keys cannot express
};

// Adds them under the prefix of `change`. `path` is a file, a folder, or "-" for standard input.
// `exported_from` is the prefix of the keys in an export, if it is another one.
messages::result<input_shape> read_wanted_keys(const std::string& path,
                                               const std::optional<std::string>& exported_from,
                                               const terminal& with, messages::KvApply& change);

// Adds the key of `change`, with the bytes of a file or of standard input.
messages::result<input_shape> read_whole_file(const std::string& path, const terminal& with,
                                              messages::KvApply& change);

}  // namespace troupe::gateway::cli
