#include "actors/runtime/checks_digest.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "actors/runtime/digest.hpp"
#include "messages/catalog/catalog.pb.h"

namespace troupe::actors {

std::string digest_of_checks(const messages::HealthChecks& response) {
  std::string bytes;
  google::protobuf::io::StringOutputStream text(&bytes);
  google::protobuf::io::CodedOutputStream out(&text);
  out.SetSerializationDeterministic(true);  // a check's HTTP headers are a map
  for (const auto& check : response.checks()) {
    out.WriteVarint64(check.ByteSizeLong());
    check.SerializeWithCachedSizes(&out);
  }
  out.Trim();
  return sha256_digest_of(bytes);
}

}  // namespace troupe::actors
