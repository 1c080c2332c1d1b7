// A large list from a server, decoded and verified. All lists of a process share their equal rows.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

#include "actors/rpc/results/cache_budget.hpp"
#include "actors/rpc/results/shared_row.hpp"
#include "messages/common.pb.h"

namespace troupe::actors {

struct received_list {
  std::string digest;
  std::unique_ptr<google::protobuf::Message> head;  // the response without its rows and meta
  row_list rows;
  std::vector<row_digest> row_digests;  // of the bytes that were sent
  std::size_t bytes = 0;                // an estimate of its memory
  std::string similar_to;               // the digest of its base, if they differ in only a few rows

  // Completes a response that has only its meta.
  void copy_into(google::protobuf::Message& response) const;
};
using received_list_ptr = std::shared_ptr<const received_list>;

// Decodes a whole list or a delta, on any thread. `base` may be null. Null: the data is corrupt, or
// does not make the list that its digest names.
received_list_ptr decode_list(const messages::EncodedAnswer& encoded,
                              const google::protobuf::Message& response_type,
                              const received_list* base);

// The memory of all lists and their rows.
cache_account& received_lists_account();

// Whether it is worth a worker thread to copy or render all its rows.
bool is_slow_to_copy(const received_list& list);

messages::QueryMeta& meta_of_list(google::protobuf::Message& response);

// The response for a caller that set RequestContext.takes_rows. It has only its meta, with the
// list's digest in `encoded`.
caf::message attach_list(received_list_ptr list, messages::QueryMeta meta);
// Null: the response is an ordinary one.
received_list_ptr attached_list(const caf::message& response);
// Of the response that `self` is handling.
received_list_ptr attached_list(caf::local_actor& self);

}  // namespace troupe::actors
