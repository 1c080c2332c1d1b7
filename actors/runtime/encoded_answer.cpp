#include "actors/runtime/encoded_answer.hpp"

#include <utility>

#include <zlib.h>

#include "actors/runtime/digest.hpp"
#include "messages/limits/queries.hpp"

namespace troupe::actors {

namespace {

// Thousands of copies may wait for the network at once. Less than this is not worth zlib's start.
constexpr std::size_t deflated_bytes_min = 4096;
constexpr std::size_t inflation_max = 1032;  // of the format

struct encoded_rows final : written_answer {
  messages::EncodedAnswer message;
  std::size_t bytes() const override { return message.data().capacity(); }
};

std::string deflated(const std::string& bytes) {
  uLongf size = compressBound(bytes.size());
  std::string out(size, '\0');
  messages::ensure(compress2(reinterpret_cast<Bytef*>(out.data()), &size,
                             reinterpret_cast<const Bytef*>(bytes.data()), bytes.size(),
                             Z_BEST_SPEED) == Z_OK);
  return out.substr(0, size);
}

bool inflate_into(const messages::EncodedAnswer& encoded, std::string& out) {
  const auto& data = encoded.data();
  uLongf size = encoded.size();
  if (size > messages::limits::encoded_answer_bytes_max || size > data.size() * inflation_max)
    return false;
  out.resize(size);
  return uncompress(reinterpret_cast<Bytef*>(out.data()), &size,
                    reinterpret_cast<const Bytef*>(data.data()), data.size()) == Z_OK &&
         size == out.size();
}

}  // namespace

written_ptr encode_answer(google::protobuf::Message& answer, const row_list& rows,
                          const written_ptr&) {
  rows.copy_into(answer);
  if (answer.ByteSizeLong() > messages::limits::encoded_answer_bytes_max)
    return nullptr;
  auto bytes = answer.SerializeAsString();
  const auto made = std::make_shared<encoded_rows>();
  auto& message = made->message;
  message.set_digest(sha256_digest_of(bytes));
  message.set_size(bytes.size());
  message.set_is_deflated(bytes.size() >= deflated_bytes_min);
  message.set_data(message.is_deflated() ? deflated(bytes) : std::move(bytes));
  return made;
}

void put_encoded(const written_answer& written, const messages::RequestContext& asked,
                 messages::QueryMeta& into) {
  const auto& message = static_cast<const encoded_rows&>(written).message;
  if (message.digest() != asked.known_digest()) {
    *into.mutable_encoded() = message;
    return;
  }
  into.mutable_encoded()->set_digest(message.digest());
  into.mutable_encoded()->set_size(message.size());  // so that it is never read as an empty one
}

messages::result<void> decode_answer(const messages::EncodedAnswer& encoded,
                                     google::protobuf::Message& into) {
  auto bytes = encoded.is_deflated() ? std::string() : encoded.data();
  const bool is_whole =
      encoded.is_deflated() ? inflate_into(encoded, bytes) : bytes.size() == encoded.size();
  if (!is_whole || !into.MergeFromString(bytes))
    return messages::failure{messages::errc::corrupt, "failed to decode the server's response"};
  return {};
}

}  // namespace troupe::actors
