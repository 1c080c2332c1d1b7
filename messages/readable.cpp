#include "messages/readable.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/wire_format_lite.h>

#include "messages/go_compat/go_quote.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages {

namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool is_text(const FieldDescriptor& field) {
  return field.type() == FieldDescriptor::TYPE_STRING;
}

std::vector<const FieldDescriptor*> set_fields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

struct bad_text {
  std::string_view field;  // as the API spells it
  std::string text;
};

// Inside a map or an object of any shape the field that has it is the one that people know.
std::string_view known_name(const FieldDescriptor& field, std::string_view outer) {
  const auto& type = *field.containing_type();
  const bool is_known =
      !type.options().map_entry() && type.file() != google::protobuf::Struct::descriptor()->file();
  return is_known ? std::string_view(field.json_name()) : outer;
}

std::optional<bad_text> find_bad_text(const Message& message, std::string_view outer = {}) {
  const auto& reflection = *message.GetReflection();
  std::string scratch;
  for (const auto* field : set_fields(message)) {
    const auto name = known_name(*field, outer);
    const int size = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < size; ++i) {
      if (is_text(*field)) {
        const auto& text = field->is_repeated()
                               ? reflection.GetRepeatedStringReference(message, field, i, &scratch)
                               : reflection.GetStringReference(message, field, &scratch);
        if (!is_utf8(text))
          return bad_text{name, text};
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
        auto found =
            find_bad_text(field->is_repeated() ? reflection.GetRepeatedMessage(message, field, i)
                                               : reflection.GetMessage(message, field),
                          name);
        if (found)
          return found;
      }
    }
  }
  return std::nullopt;
}

void mend(Message& message) {
  const auto& reflection = *message.GetReflection();
  for (const auto* field : set_fields(message)) {
    const int size = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < size; ++i) {
      if (is_text(*field) && field->is_repeated())
        reflection.SetRepeatedString(
            &message, field, i, to_valid_utf8(reflection.GetRepeatedString(message, field, i)));
      else if (is_text(*field))
        reflection.SetString(&message, field, to_valid_utf8(reflection.GetString(message, field)));
      else if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE)
        mend(field->is_repeated() ? *reflection.MutableRepeatedMessage(&message, field, i)
                                  : *reflection.MutableMessage(&message, field));
    }
  }
}

// As much of Protobuf's wire format as skipping takes. `at` ends up behind what was read.
std::optional<std::uint64_t> read_varint(std::string_view bytes, std::size_t& at) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; at < bytes.size() && shift < 64; shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes[at++]);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80)
      return value;
  }
  return std::nullopt;
}

// Whether Protobuf reads these bytes for certain, found without making a message of them. It gives
// up at 100 levels; what comes near that is its own to judge.
bool is_surely_readable(std::string_view bytes, const google::protobuf::Descriptor& type,
                        int levels_left = 50) {
  using google::protobuf::internal::WireFormatLite;
  std::size_t at = 0;
  while (at < bytes.size()) {
    const auto tag = read_varint(bytes, at);
    if (!tag)
      return false;
    const auto number = static_cast<std::uint32_t>(*tag);
    const auto wire_type = WireFormatLite::GetTagWireType(number);
    if (wire_type == WireFormatLite::WIRETYPE_VARINT) {
      if (!read_varint(bytes, at))
        return false;
      continue;
    }
    if (wire_type == WireFormatLite::WIRETYPE_FIXED64) {
      at += sizeof(std::uint64_t);
      continue;
    }
    if (wire_type != WireFormatLite::WIRETYPE_LENGTH_DELIMITED)
      return false;
    const auto size = read_varint(bytes, at);
    if (!size || *size > bytes.size() - at)
      return false;
    const auto content = bytes.substr(at, *size);
    at += *size;
    const auto* field = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(number));
    if (field == nullptr || (is_text(*field) && !is_utf8(content)))
      return false;
    if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE &&
        (levels_left == 0 || !is_surely_readable(content, *field->message_type(), levels_left - 1)))
      return false;
  }
  return at == bytes.size();
}

std::string described(const bad_text& bad) {
  constexpr std::size_t shown_bytes_max = 100;
  return std::string(bad.field) + ": " + go_quote(utf8_front(bad.text, shown_bytes_max)) +
         " is not UTF-8";
}

}  // namespace

result<std::string> to_readable_bytes(const Message& message, std::string_view suffix) {
  const auto size = message.ByteSizeLong();
  std::string bytes(size + suffix.size(), '\0');
  message.SerializeWithCachedSizesToArray(reinterpret_cast<std::uint8_t*>(bytes.data()));
  suffix.copy(bytes.data() + size, suffix.size());
  if (is_surely_readable({bytes.data(), size}, *message.GetDescriptor()))
    return bytes;
  const std::unique_ptr<Message> read(message.New());
  if (read->ParseFromArray(bytes.data(), static_cast<int>(size)))
    return bytes;
  if (const auto bad = find_bad_text(message))
    return failure{errc::bad_request, described(*bad)};
  return failure{errc::bad_request, "objects and lists are nested too deeply"};
}

bool has_sound_structure(std::string_view bytes, const google::protobuf::Descriptor& type) {
  using google::protobuf::internal::WireFormatLite;
  struct level {
    const google::protobuf::Descriptor* type;
    int end;
  };
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  std::vector<level> levels{{&type, static_cast<int>(bytes.size())}};
  while (!levels.empty()) {
    const auto [inside, end] = levels.back();
    if (in.CurrentPosition() == end) {
      levels.pop_back();
      continue;
    }
    const auto tag = in.ReadTag();
    const auto wire_type = WireFormatLite::GetTagWireType(tag);
    if (tag == 0)
      return false;
    if (wire_type != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&in, tag) || in.CurrentPosition() > end)
        return false;
      continue;
    }
    std::uint32_t length = 0;
    if (!in.ReadVarint32(&length) || in.CurrentPosition() > end ||
        length > static_cast<std::uint32_t>(end - in.CurrentPosition()))
      return false;
    const auto* field = inside->FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    if (field != nullptr && field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE)
      levels.push_back({field->message_type(), in.CurrentPosition() + static_cast<int>(length)});
    else
      in.Skip(static_cast<int>(length));
  }
  return true;
}

bool make_texts_valid(Message& message) {
  if (!find_bad_text(message))
    return false;
  mend(message);
  return true;
}

}  // namespace troupe::messages
