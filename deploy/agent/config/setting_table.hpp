// The declarations of config.proto as a flat table.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <google/protobuf/descriptor.h>

#include "messages/agent/config.pb.h"

namespace troupe::agent {

using setting_value = std::variant<bool, std::int64_t, double, std::string,
                                   std::vector<std::string>, std::map<std::string, std::string>>;

struct setting_row {
  std::string key;                                             // "ports.http", "replicate[].prefix"
  std::vector<const google::protobuf::FieldDescriptor*> path;  // its blocks, then its own field
  messages::Setting rules;                                     // with what its blocks pass on
  std::string alias;                                           // the key of its other name, if any

  const google::protobuf::FieldDescriptor& field() const { return *path.back(); }
  bool is_duration() const;
  bool is_secret() const;
  // The block that holds it. Within a repeated block, that block's field stands for it.
  std::pair<const google::protobuf::Message*, const google::protobuf::FieldDescriptor*> place_in(
      const messages::Config& config) const;
  // A value of `rules`. Durations are nanoseconds.
  setting_value parse(const std::string& text) const;
  // Markdown for help and the reference; empty if the default is one fixed value.
  std::string default_text() const;
};

// In the order of config.proto.
const std::vector<setting_row>& setting_table();
// `key` exists.
const setting_row& setting_named(const std::string& key);

// Of a field that is not a block.
setting_value read_setting(const google::protobuf::Message& block,
                           const google::protobuf::FieldDescriptor& field);
bool is_given(const google::protobuf::Message& block,
              const google::protobuf::FieldDescriptor& field);

}  // namespace troupe::agent
