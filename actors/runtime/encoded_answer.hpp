// A shared answer for who is not the gateway of the same thread: another node, DNS, whoever asks
// the request cache. Its digest lets them keep what they made of it. They still ask each time, so
// freshness and rights are judged as for any other read.
#pragma once

#include "actors/runtime/shared_answers.hpp"
#include "messages/common.pb.h"
#include "messages/result.hpp"

namespace troupe::actors {

// A shared_answers::writer. The answer has no meta.
written_ptr encode_answer(google::protobuf::Message& answer, const row_list& rows = {},
                          const written_ptr& previous = {});

// What encode_answer() wrote, as whoever asks is told it.
void put_encoded(const written_answer& written, const messages::RequestContext& asked,
                 messages::QueryMeta& into);

// Adds the rows to an answer that has only its meta.
messages::result<void> decode_answer(const messages::EncodedAnswer& encoded,
                                     google::protobuf::Message& into);

}  // namespace troupe::actors
