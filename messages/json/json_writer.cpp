#include "messages/json/json_writer.hpp"

#include <google/protobuf/message.h>

#include "messages/ensure.hpp"
#include "messages/json/json_encoder.hpp"
#include "messages/json/json_plan.hpp"
#include "messages/json/json_text.hpp"
#include "messages/text/base64.hpp"

namespace troupe::messages {

json_writer& json_writer::begin_object() {
  before_value();
  *out_ += '{';
  ++depth_;
  first_ = true;
  return *this;
}

json_writer& json_writer::end_object() {
  ensure(depth_ > 0 && !after_key_);
  --depth_;
  if (!first_)
    new_line();
  *out_ += '}';
  first_ = false;
  return *this;
}

json_writer& json_writer::begin_array() {
  constexpr std::size_t usual_bytes = 480;  // spares a small response five reallocations
  if (out_->empty())
    out_->reserve(usual_bytes);
  before_value();
  *out_ += '[';
  ++depth_;
  first_ = true;
  return *this;
}

json_writer& json_writer::end_array() {
  ensure(depth_ > 0 && !after_key_);
  --depth_;
  if (!first_)
    new_line();
  *out_ += ']';
  first_ = false;
  return *this;
}

json_writer& json_writer::key(std::string_view name) {
  ensure(depth_ > 0 && !after_key_);
  before_value();
  append_json_text(*out_, name);
  *out_ += pretty_ ? ": " : ":";
  after_key_ = true;
  return *this;
}

json_writer& json_writer::text(std::string_view value) {
  before_value();
  append_json_text(*out_, value);
  return *this;
}

json_writer& json_writer::number(std::int64_t value) {
  before_value();
  append_json_number(*out_, value);
  return *this;
}

json_writer& json_writer::number(std::uint64_t value) {
  before_value();
  append_json_number(*out_, value);
  return *this;
}

json_writer& json_writer::number(double value) {
  before_value();
  append_json_number(*out_, value);
  return *this;
}

json_writer& json_writer::boolean(bool value) {
  before_value();
  *out_ += value ? "true" : "false";
  return *this;
}

json_writer& json_writer::null() {
  before_value();
  *out_ += "null";
  return *this;
}

json_writer& json_writer::rendered(std::string_view json) {
  before_value();
  // Strings have their line breaks escaped, so each one here needs this depth's indentation.
  for (auto end = json.find('\n'); end != std::string_view::npos; end = json.find('\n')) {
    *out_ += json.substr(0, end);
    new_line();
    json.remove_prefix(end + 1);
  }
  *out_ += json;
  return *this;
}

json_writer& json_writer::base64(std::string_view bytes) {
  before_value();
  *out_ += '"';
  append_base64(*out_, bytes);
  *out_ += '"';
  return *this;
}

json_writer& json_writer::message(const google::protobuf::Message& value) {
  before_value();
  json::append_message(*out_, value, json::plan_of(*value.GetDescriptor()),
                       {pretty_, depth_, null_lists_});
  return *this;
}

json_writer& json_writer::fields(const google::protobuf::Message& value) {
  ensure(depth_ > 0 && !after_key_);
  json::append_fields(*out_, value, json::plan_of(*value.GetDescriptor()),
                      {pretty_, depth_, null_lists_}, first_);
  return *this;
}

void json_writer::before_value() {
  if (after_key_) {
    after_key_ = false;
    return;
  }
  if (!first_)
    *out_ += ',';
  if (depth_ > 0)
    new_line();
  first_ = false;
}

void json_writer::new_line() {
  if (pretty_)
    append_json_new_line(*out_, depth_);
}

}  // namespace troupe::messages
