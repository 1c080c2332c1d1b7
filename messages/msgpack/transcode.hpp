// The fast path of fill_row(): from a Go struct's bytes to Protobuf's, in one pass.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::messages::msgpack {

// Consumes one struct of `bytes`, and appends its fields to `out`, as fill_row() with all options
// would set them. False: it has something unusual, and both arguments are left unspecified.
bool transcode(std::string_view& bytes, const google::protobuf::Descriptor& type, std::string& out);

}  // namespace troupe::messages::msgpack
