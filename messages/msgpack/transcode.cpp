#include "messages/msgpack/transcode.hpp"

#include <cstdint>
#include <unordered_map>

#include "messages/json/json_options.pb.h"
#include "messages/msgpack_token.hpp"
#include "messages/text/utf8.hpp"

namespace troupe::messages::msgpack {

namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using token_kind = msgpack_token::kind;

constexpr int transcoded_depth_max = 16;

struct struct_plan {
  std::unordered_map<std::string_view, const FieldDescriptor*> fields;
  bool is_plain = true;  // a zero value means the same as none
};

const struct_plan& plan_for(const Descriptor& type) {
  thread_local std::unordered_map<const Descriptor*, struct_plan> plans;
  const auto [found, is_new] = plans.try_emplace(&type);
  auto& plan = found->second;
  if (!is_new)
    return plan;
  plan.is_plain =
      type.oneof_decl_count() == 0 && type.name() != "Struct" && type.name() != "HeaderValues";
  for (int i = 0; i < type.field_count(); ++i) {
    const auto* field = type.field(i);
    plan.is_plain = plan.is_plain && field->options().GetExtension(notation) != TIME;
    if (!field->options().GetExtension(messages::internal))
      plan.fields.insert({{field->json_name(), field}, {field->name(), field}});
  }
  return plan;
}

void append_varint(std::uint64_t number, std::string& out) {
  for (; number >= 0x80; number >>= 7U)
    out += static_cast<char>(number | 0x80U);
  out += static_cast<char>(number);
}

class transcoder {
 public:
  transcoder(std::string_view& in, std::string& out) : in_(in), out_(out) {}

  bool next() {
    const auto head = read_msgpack_token(in_);
    if (!head || head->what == token_kind::invalid ||
        head->head_bytes + head->body_bytes > in_.size())
      return false;
    token_ = *head;
    text_ = {in_.data() + head->head_bytes, head->body_bytes};
    in_.remove_prefix(head->head_bytes + head->body_bytes);
    return true;
  }

  // This and the others begin at the value's token.
  bool write_struct(const Descriptor& type, int depth) {
    const auto& plan = plan_for(type);
    if (token_.what != token_kind::map || !plan.is_plain || depth > transcoded_depth_max)
      return false;
    for (auto left = token_.bits; left > 0; --left) {
      if (!next() || token_.what != token_kind::raw)
        return false;
      const auto key = text_;
      if (!next())
        return false;
      if (token_.bits == 0 && text_.empty())
        continue;
      const auto found = plan.fields.find(key);
      const bool is_done =
          found == plan.fields.end() ? token_.children() == 0 : write_field(*found->second, depth);
      if (!is_done)
        return false;
    }
    return true;
  }

 private:
  bool write_field(const FieldDescriptor& field, int depth) {
    if (!field.is_repeated())
      return write_one(field, depth);
    if (token_.what != (field.is_map() ? token_kind::map : token_kind::array))
      return false;
    for (auto left = token_.bits; left > 0; --left) {
      if (!next() || !write_one(field, depth))
        return false;
    }
    return true;
  }

  bool write_one(const FieldDescriptor& field, int depth) {
    const auto tag = static_cast<std::uint64_t>(field.number()) << 3U;
    switch (field.type()) {
      case FieldDescriptor::TYPE_MESSAGE:
        return write_nested(field, tag | 2U, depth);
      case FieldDescriptor::TYPE_STRING:
      case FieldDescriptor::TYPE_BYTES:
        append_varint(tag | 2U, out_);
        append_varint(text_.size(), out_);
        out_ += text_;
        return token_.what == token_kind::raw &&
               (field.type() == FieldDescriptor::TYPE_BYTES || is_utf8(text_));
      case FieldDescriptor::TYPE_BOOL:
      case FieldDescriptor::TYPE_INT32:
      case FieldDescriptor::TYPE_INT64:
      case FieldDescriptor::TYPE_UINT64:
        append_varint(tag, out_);
        append_varint(token_.bits, out_);
        return token_.what == token_kind::integer || token_.what == token_kind::boolean;
      default:
        return false;
    }
  }

  bool write_nested(const FieldDescriptor& field, std::uint64_t tag, int depth) {
    const auto begin = out_.size();
    const auto& type = *field.message_type();
    const bool is_done = field.is_map() ? write_one(*type.map_key(), depth) && next() &&
                                              write_one(*type.map_value(), depth)
                                        : write_struct(type, depth + 1);
    if (out_.size() > begin || field.is_repeated()) {
      std::string head;
      append_varint(tag, head);
      append_varint(out_.size() - begin, head);
      out_.insert(begin, head);
    }
    return is_done;
  }

  std::string_view& in_;
  std::string& out_;
  msgpack_token token_;
  std::string_view text_;
};

}  // namespace

bool transcode(std::string_view& bytes, const Descriptor& type, std::string& out) {
  transcoder work(bytes, out);
  return work.next() && work.write_struct(type, 0);
}

}  // namespace troupe::messages::msgpack
