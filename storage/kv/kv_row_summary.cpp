#include "storage/kv/kv_row_summary.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "messages/kv/kv.pb.h"

namespace troupe::storage {

kv_row_summary summarize_kv_row(std::string_view stored) {
  using google::protobuf::internal::WireFormatLite;
  using messages::KvEntry;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(stored.data()),
                                            static_cast<int>(stored.size()));
  kv_row_summary row;
  // Every field is a number, or has a length.
  std::uint64_t number = 0;
  for (auto tag = in.ReadTag(); tag != 0 && in.ReadVarint64(&number); tag = in.ReadTag()) {
    const auto content = static_cast<std::size_t>(in.CurrentPosition());
    if (WireFormatLite::GetTagWireType(tag) == WireFormatLite::WIRETYPE_LENGTH_DELIMITED &&
        !in.Skip(static_cast<int>(number)))
      break;
    switch (WireFormatLite::GetTagFieldNumber(tag)) {
      case KvEntry::kKeyFieldNumber:
      case KvEntry::kValueFieldNumber:
        row.bytes += number;
        break;
      case KvEntry::kSessionFieldNumber:
        row.session = stored.substr(content, number);
        break;
      case KvEntry::kCreateIndexFieldNumber:
        row.create_index = number;
        break;
      case KvEntry::kModifyIndexFieldNumber:
        row.modify_index = number;
        break;
      case KvEntry::kExpiresAtFieldNumber:
        row.expires_at = static_cast<std::int64_t>(number);
        break;
      default:
        break;
    }
  }
  return row;
}

}  // namespace troupe::storage
