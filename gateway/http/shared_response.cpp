#include "gateway/http/shared_response.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "gateway/http/serve.hpp"
#include "gateway/http/server/gzip.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/stream_memo.hpp"

namespace troupe::gateway {

namespace {

bool is_of_one_asker(const query_parameter& each) {
  constexpr std::array<std::string_view, 8> those = {
      "index", "wait", "token", "stale", "leader", "consistent", "max_stale", position_parameter};
  return std::ranges::find(those, each.name) != those.end();
}

}  // namespace

std::string words_of(const api_request& request) {
  using actors::shared_answers;
  std::string words;
  words.reserve(request.target.size() + 16);
  words.push_back(request.pretty ? 'p' : '-');
  words.push_back(request.takes_gzip ? 'z' : '-');
  words.push_back(has_position(request) ? 'f' : '-');
  shared_answers::add_word(words, request.path);
  for (const auto& each : request.query) {
    if (is_of_one_asker(each))
      continue;
    shared_answers::add_word(words, each.name);
    shared_answers::add_word(words, each.value);
  }
  return words;
}

api_request common_part_of(const api_request& request) {
  api_request common;
  common.path = request.path;
  common.tail_at = request.tail_at;
  common.query = request.query;
  std::erase_if(common.query, is_of_one_asker);
  if (has_position(request))
    common.own_asker = stream_asker;
  common.takes_gzip = request.takes_gzip;
  common.pretty = request.pretty;
  common.datacenter = request.datacenter;
  common.uses_wan_addresses = request.uses_wan_addresses;
  return common;
}

shared_response::shared_response(api_response rendered, const api_request& request,
                                 std::string digest, row_array array)
    : common_(std::move(rendered)),
      style_(common_.remove_query_meta()),
      digest_(std::move(digest)),
      array_(std::move(array)) {
  common_.of_the_api = true;
  pack(common_, request);
  if (request.own_asker == stream_asker && common_.status == 200)
    common_.memo = std::make_shared<stream_memo>();
  if (!common_.segments)
    common_.shared_body = std::make_shared<const std::string>(std::exchange(common_.body, {}));
}

api_response shared_response::for_one(const messages::QueryMeta& meta) const {
  auto response = common_;
  if (style_)
    add_query_meta(response, meta, *style_);
  return response;
}

std::size_t shared_response::bytes() const {
  return (common_.shared_body ? common_.shared_body->capacity() : 0) + array_.bytes() +
         common_.header_lines().capacity();
}

// NOLINTNEXTLINE(readability-function-size)
shared_response_ptr render_shared(const renderer& how, google::protobuf::Message& answer,
                                  const actors::row_list& rows, const api_request& request,
                                  const actors::written_ptr& previous, std::string digest) {
  const auto* meta = how.meta_of(answer);
  if (!how.is_row_array || rows.rows.empty() || (meta != nullptr && meta->only_changes())) {
    rows.copy_into(answer);
    return std::make_shared<const shared_response>(how.answer(answer, request), request,
                                                   std::move(digest));
  }
  // One blank row stands for all, so that the endpoint sets the status and headers of a list.
  auto& only_row = *answer.GetReflection()->AddMessage(
      &answer, answer.GetDescriptor()->FindFieldByNumber(rows.field));
  auto response = how.answer(answer, request);
  row_format format{.pretty = request.pretty, .gzip = request.takes_gzip};
  if (how.has_addresses && request.uses_wan_addresses) {
    format.render_alone = [&](const actors::row_ptr& row) {
      only_row.CopyFrom(row->message());
      return how.answer(answer, request).body;
    };
  } else if (request.pretty) {
    format.render_alone = [&](const actors::row_ptr& row) {
      return array_response(std::array{std::cref(row->message())}, request).body;
    };
  }
  const row_array none;
  const auto* last = dynamic_cast<const shared_response*>(previous.get());
  auto array =
      row_array::render(rows.rows, format, last != nullptr ? last->array() : none, response);
  return std::make_shared<const shared_response>(std::move(response), request, std::move(digest),
                                                 std::move(array));
}

}  // namespace troupe::gateway
