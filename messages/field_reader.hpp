// Reads one field of messages of a generated type, for filters and JSON.
//
// Protobuf's public reflection shows a map only as a list of entries, which it builds inside the
// message and keeps. This class reads the map itself, so a shared row does not grow.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/map_field.h>
#include <google/protobuf/message.h>

namespace troupe::messages {

class field_reader {
 public:
  using message = google::protobuf::Message;
  using text_map = google::protobuf::Map<std::string, std::string>;

  field_reader() = default;
  explicit field_reader(const google::protobuf::FieldDescriptor& field);

  // Of the type that has the field. Message::GetReflection() takes a once flag each time.
  const google::protobuf::Reflection& reflection() const { return *reflection_; }

  // Each of these is for fields of its own kind only.
  const std::string& text(const message& in) const {
    return reflection_->GetStringReference(in, field_, nullptr);
  }
  const message& child(const message& in) const { return reflection_->GetMessage(in, field_); }
  int size(const message& in) const;  // of a list or a map
  bool is_text_map() const { return is_text_map_; }
  const text_map& texts_by_key(const message& in) const;
  std::vector<std::pair<std::string, const message*>> children_by_key(const message& in) const;
  // In any map. `value` is valid until the message changes.
  bool find(const message& in, const google::protobuf::MapKey& key,
            google::protobuf::MapValueConstRef& value) const;

 private:
  const google::protobuf::FieldDescriptor* field_ = nullptr;
  const google::protobuf::Reflection* reflection_ = nullptr;
  bool is_text_map_ = false;
};

}  // namespace troupe::messages
