// A response as all get it who ask the same: all of it but the headers that say how each was
// served. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/rpc/results/shared_answers.hpp"
#include "actors/rpc/results/shared_row.hpp"
#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/row_array.hpp"

namespace troupe::gateway {

// All of a request that its response depends on, but for the rights of who asks.
std::string words_of(const api_request& request);
// The request without what is one asker's own.
api_request common_part_of(const api_request& request);

class shared_response final : public actors::written_answer {
 public:
  // `digest`: of the encoded answer that it was made of, if any.
  shared_response(api_response rendered, const api_request& request, std::string digest = {},
                  row_array array = {});

  api_response for_one(const messages::QueryMeta& meta) const;
  const std::string& digest() const { return digest_; }
  const row_array& array() const { return array_; }
  std::size_t bytes() const override;

 private:
  api_response common_;
  std::optional<meta_style> style_;  // unset: it tells no meta
  std::string digest_;
  row_array array_;  // empty unless the body was rendered in segments
};
using shared_response_ptr = std::shared_ptr<const shared_response>;

struct renderer;

// The response to `answer` with `rows`. What `previous` holds of the same rows is reused: it is
// null or a response to the same request. May change `answer`, and run on any thread.
shared_response_ptr render_shared(const renderer& how, google::protobuf::Message& answer,
                                  const actors::row_list& rows, const api_request& request,
                                  const actors::written_ptr& previous, std::string digest = {});

}  // namespace troupe::gateway
