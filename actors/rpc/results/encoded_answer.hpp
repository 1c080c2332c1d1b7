// A shared answer for who is not the gateway of the same thread: another node, DNS, whoever asks
// the request cache. Its digest lets them keep what they made of it. They still ask each time, so
// freshness and rights are judged as for any other read.
//
// A large list is sent as a delta to callers that hold a recent version of it. Those versions come
// only from `previous`, so they are of the same question and permissions.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "actors/rpc/results/shared_answers.hpp"
#include "messages/common.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

class io_thread;

// A shared_answers::writer. The answer has no meta.
written_ptr encode_answer(google::protobuf::Message& answer, const row_list& rows = {},
                          const written_ptr& previous = {});

// What encode_answer() wrote, as whoever asks is told it. Each form of a list is made at its
// first use, so this and the next two belong to the thread of the shared_answers.
void put_encoded(const written_answer& written, const messages::RequestContext& asked,
                 messages::QueryMeta& into);

// Whether put_encoded() would hold up the thread. Then call it from `done`.
bool is_slow_to_encode(const written_answer& written, const messages::RequestContext& asked);
void encode_on_worker(io_thread& home, const written_ptr& written,
                      const messages::RequestContext& asked, std::function<void()> done);

// Unset: it is corrupt, or has no data.
std::optional<std::string> inflated_data(const messages::EncodedAnswer& encoded);

// Adds the rows to an answer that has only its meta.
messages::result<void> decode_answer(const messages::EncodedAnswer& encoded,
                                     google::protobuf::Message& into);

}  // namespace troupe::actors
