// A read-only JSON or YAML document. What is absent or of another type reads as empty.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/struct.pb.h>

#include "messages/result.hpp"

namespace troupe::agent::cloud_join {

class document {
 public:
  document() = default;

  // The root must be an object. Errors quote nothing of the text, which may hold credentials.
  static messages::result<document> from_json(const std::string& text);
  // Every scalar is text.
  static messages::result<document> from_yaml(const std::string& text);

  document operator[](const std::string& name) const;
  bool is_set() const;
  std::string text() const;
  std::int32_t number() const;
  // The elements of an array, or the values of an object in no particular order.
  std::vector<document> items() const;

 private:
  explicit document(std::shared_ptr<const google::protobuf::Value> value)
      : value_(std::move(value)) {}

  std::shared_ptr<const google::protobuf::Value> value_;  // shares ownership of the root
};

}  // namespace troupe::agent::cloud_join
