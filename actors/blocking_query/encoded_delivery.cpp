#include "actors/blocking_query/encoded_delivery.hpp"

#include <utility>

#include <caf/response_promise.hpp>

#include "actors/runtime/protobuf_messages.hpp"
#include "actors/runtime/received_list.hpp"

namespace troupe::actors::reads {

void deliver_after_encoding(io_thread& home, const written_ptr& written,
                            const messages::RequestContext& asked, caf::response_promise promise,
                            caf::message response) {
  // The list owns the callback.
  encode_on_worker(home, written, asked,
                   [&list = *written, asked, promise = std::move(promise),
                    response = std::move(response)]() mutable {
                     put_encoded(list, asked,
                                 meta_of_list(messages::mutable_protobuf_in(response)));
                     promise.deliver(std::move(response));
                   });
}

}  // namespace troupe::actors::reads
