// Immutable rows of list responses. Results share the rows that did not change, and with them
// their encodings, so a new result costs only its changed rows.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace google::protobuf {
class Message;  // NOLINT(readability-identifier-naming): Protobuf's name
}

namespace troupe::actors {

using row_digest = std::array<unsigned char, 32>;

// Thread-safe. Each encoding is made at its first use.
class shared_row {
 public:
  explicit shared_row(std::unique_ptr<const google::protobuf::Message> message);
  ~shared_row();

  const google::protobuf::Message& message() const { return *message_; }
  template <class Row>
  const Row& as() const {
    return static_cast<const Row&>(*message_);
  }
  const std::string& wire() const;   // Protobuf, with sorted maps
  const row_digest& digest() const;  // of wire()
  const std::string& json() const;   // compact
  // An estimate of its memory with all encodings. It never changes.
  std::size_t bytes() const { return bytes_; }

 private:
  std::unique_ptr<const google::protobuf::Message> message_;
  std::size_t bytes_;
  mutable std::once_flag has_wire_;
  mutable std::once_flag has_json_;
  mutable std::string wire_;
  mutable row_digest digest_{};
  mutable std::string json_;
};
using row_ptr = std::shared_ptr<const shared_row>;

// The elements of one repeated field of a response, held outside the message.
struct row_list {
  int field = 0;  // its number; 0: the message is complete
  std::vector<row_ptr> rows = {};

  void copy_into(google::protobuf::Message& response) const;
};

}  // namespace troupe::actors
