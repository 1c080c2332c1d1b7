// What the operations of a transaction found, for whoever waits for it: nothing is kept where
// nobody does, and never more than a transaction may answer with.
#pragma once

#include <cstddef>

#include "messages/limits/txn.hpp"
#include "messages/txn/txn.pb.h"

namespace troupe::storage {

class txn_results {
 public:
  // Without a place to put them they are dropped.
  explicit txn_results(google::protobuf::RepeatedPtrField<messages::TxnResult>* out,
                       std::size_t bytes_max = messages::limits::txn_result_bytes_max)
      : out_(out), bytes_max_(bytes_max) {}

  // Whether another one is of use: an operation that finds many asks after each.
  bool wants_more() const { return out_ != nullptr && !are_too_large(); }
  bool are_too_large() const { return bytes_ > bytes_max_; }

  void add(messages::KvEntry entry) {
    if (auto* place = next(entry.ByteSizeLong()))
      *place->mutable_kv() = std::move(entry);
  }
  void add(messages::Node node) {
    if (auto* place = next(node.ByteSizeLong()))
      *place->mutable_node() = std::move(node);
  }
  void add(messages::NodeService service) {
    if (auto* place = next(service.ByteSizeLong()))
      *place->mutable_service() = std::move(service);
  }
  void add(messages::HealthCheck check) {
    if (auto* place = next(check.ByteSizeLong()))
      *place->mutable_check() = std::move(check);
  }

 private:
  // Beyond the limit the ones before it are of no use either.
  messages::TxnResult* next(std::size_t bytes) {
    constexpr std::size_t framing_bytes_max = 16;
    if (out_ == nullptr)
      return nullptr;
    bytes_ += bytes + framing_bytes_max;
    if (!are_too_large())
      return out_->Add();
    google::protobuf::RepeatedPtrField<messages::TxnResult>().Swap(out_);  // Clear() keeps memory
    return nullptr;
  }

  google::protobuf::RepeatedPtrField<messages::TxnResult>* out_;
  std::size_t bytes_max_;
  std::size_t bytes_ = 0;
};

}  // namespace troupe::storage
