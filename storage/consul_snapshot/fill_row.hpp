// Fills a row from a Go struct: Consul's field names are the JSON names of our messages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <google/protobuf/message.h>

#include "storage/consul_snapshot/msgpack.hpp"

namespace troupe::storage::consul {

struct fill_outcome {
  std::vector<std::string> unknown_fields;  // those with a value, by path
  bool is_enterprise = false;               // it names a namespace or partition of its own
};

// Fails, naming the field, for a value of the wrong type.
messages::result<fill_outcome> fill_row(const value& from, google::protobuf::Message& into);

// Of a Go time; 0 for its zero value.
messages::result<std::int64_t> unix_ns_of(const value& time);

}  // namespace troupe::storage::consul
