// Fills a row from a Go struct: Consul's field names are the JSON names of our messages.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <google/protobuf/message.h>

#include "messages/msgpack/value.hpp"

namespace troupe::messages::msgpack {

struct fill_outcome {
  std::vector<std::string> unknown_fields;  // those with a value, by path
  bool is_enterprise = false;               // it names a namespace or partition of its own
};

struct fill_options {
  bool keeps_derived = false;        // what Consul computes, such as Hash
  bool skips_empty_structs = false;  // Go sends those that are not pointers even if unset
};

// Fails, naming the field, for a value of the wrong type.
messages::result<fill_outcome> fill_row(const value& from, google::protobuf::Message& into,
                                        fill_options options = {});

// Of a Go time; 0 for its zero value.
messages::result<std::int64_t> unix_ns_of(const value& time);

}  // namespace troupe::messages::msgpack
