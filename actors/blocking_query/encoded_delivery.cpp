#include "actors/blocking_query/encoded_delivery.hpp"

#include <utility>

#include <caf/response_promise.hpp>

#include "actors/rpc/results/received_list.hpp"
#include "actors/runtime/errors.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/runtime/protobuf_messages.hpp"

namespace troupe::actors::reads {

void deliver_after_encoding(io_thread& home, const written_ptr& written,
                            const messages::RequestContext& asked, caf::response_promise promise,
                            caf::message response) {
  // The list owns the callback.
  encode_on_worker(
      home, written, asked,
      [&list = *written, asked, promise = std::move(promise),
       response = std::move(response)]() mutable {
        auto& meta = meta_of_list(messages::mutable_protobuf_in(response));
        if (completes(fault_area::read, "encoding a list", [&] { put_encoded(list, asked, meta); }))
          promise.deliver(std::move(response));
        else
          promise.deliver(to_caf(internal_error()));
      });
}

}  // namespace troupe::actors::reads
