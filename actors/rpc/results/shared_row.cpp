#include "actors/rpc/results/shared_row.hpp"

#include <algorithm>
#include <utility>

#include <google/protobuf/message.h>

#include "actors/rpc/results/canonical_bytes.hpp"
#include "actors/rpc/results/digest.hpp"
#include "messages/json/json_codec.hpp"

namespace troupe::actors {

// JSON names every field, so its size follows that of the message, not of the wire form.
shared_row::shared_row(std::unique_ptr<const google::protobuf::Message> message)
    : message_(std::move(message)),
      bytes_(sizeof(shared_row) + 2 * (message_->SpaceUsedLong() + message_->ByteSizeLong())) {}

shared_row::~shared_row() = default;

const std::string& shared_row::wire() const {
  std::call_once(has_wire_, [this] {
    wire_ = canonical_bytes(*message_);
    std::ranges::copy(sha256_digest_of(wire_), digest_.begin());
  });
  return wire_;
}

const row_digest& shared_row::digest() const {
  wire();
  return digest_;
}

const std::string& shared_row::json() const {
  std::call_once(has_json_, [this] {
    json_.reserve(bytes_ / 2);
    messages::append_json(json_, *message_, false);
    json_.shrink_to_fit();
  });
  return json_;
}

void row_list::copy_into(google::protobuf::Message& response) const {
  if (rows.empty())
    return;
  const auto* list = response.GetDescriptor()->FindFieldByNumber(field);
  for (const auto& row : rows)
    response.GetReflection()->AddMessage(&response, list)->CopyFrom(row->message());
}

}  // namespace troupe::actors
