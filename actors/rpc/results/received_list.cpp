#include "actors/rpc/results/received_list.hpp"

#include <cstring>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/list_delta.hpp"
#include "actors/runtime/envelope.hpp"
#include "actors/runtime/protobuf_messages.hpp"

namespace troupe::actors {

namespace {

constexpr int few_copies = 5;
constexpr std::size_t few_rows_bytes = std::size_t{32} * 1024;

struct counted_list final : received_list {
  explicit counted_list(received_list list) : received_list(std::move(list)) {
    received_lists_account().add(own_bytes);
  }
  ~counted_list() { received_lists_account().remove(own_bytes); }

  std::size_t own_bytes =
      head->ByteSizeLong() + rows.rows.capacity() * (sizeof(row_ptr) + sizeof(row_digest));
};

std::unique_ptr<google::protobuf::Message> parsed_like(const google::protobuf::Message& type,
                                                       std::string_view bytes) {
  std::unique_ptr<google::protobuf::Message> message(type.New());
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return nullptr;
  return message;
}

// The rows that any list holds, by type and digest.
class row_pool {
 public:
  // Null: the bytes are malformed.
  row_ptr find_or_parse(const google::protobuf::Message& type, const row_digest& digest,
                        std::string_view bytes) {
    const key name{&type, digest};
    std::unique_lock lock(mutex_);
    if (const auto found = rows_.find(name); found != rows_.end()) {
      if (auto known = found->second.lock())
        return known;
    }
    lock.unlock();
    auto message = parsed_like(type, bytes);
    if (!message)
      return nullptr;
    row_ptr row = std::make_shared<const pooled_row>(std::move(message), *this, name);
    const std::lock_guard adding(mutex_);
    rows_[name] = row;
    return row;
  }

 private:
  using key = std::pair<const google::protobuf::Message*, row_digest>;
  struct key_hash {
    std::size_t operator()(const key& of) const noexcept {
      std::size_t hash = 0;
      std::memcpy(&hash, of.second.data(), sizeof(hash));
      return hash;
    }
  };
  struct pooled_row : shared_row {
    pooled_row(std::unique_ptr<google::protobuf::Message> row, row_pool& owner, key own_key)
        : shared_row(std::move(row)), pool(owner), name(std::move(own_key)) {
      received_lists_account().add(bytes());
    }
    ~pooled_row() {
      received_lists_account().remove(bytes());
      const std::lock_guard lock(pool.mutex_);
      // Another thread may have parsed the same row meanwhile.
      if (const auto found = pool.rows_.find(name);
          found != pool.rows_.end() && found->second.expired())
        pool.rows_.erase(found);
    }

    row_pool& pool;
    key name;
  };

  std::mutex mutex_;
  std::unordered_map<key, std::weak_ptr<const shared_row>, key_hash> rows_;
};

row_pool received_rows;

// Null: the response has no such list.
const google::protobuf::Message* row_type_in(const google::protobuf::Message& response, int field) {
  const auto* list = response.GetDescriptor()->FindFieldByNumber(field);
  if (list == nullptr || !list->is_repeated() || list->message_type() == nullptr || list->is_map())
    return nullptr;
  return google::protobuf::MessageFactory::generated_factory()->GetPrototype(list->message_type());
}

}  // namespace

void received_list::copy_into(google::protobuf::Message& response) const {
  response.MergeFrom(*head);
  rows.copy_into(response);
}

received_list_ptr decode_list(const messages::EncodedAnswer& encoded,
                              const google::protobuf::Message& response_type,
                              const received_list* base) {
  const auto field = static_cast<int>(encoded.list_field());
  const auto* row_type = row_type_in(response_type, field);
  const auto data = inflated_data(encoded);
  const auto sent = row_type != nullptr && data ? split_rows(*data, field) : std::nullopt;
  const received_list none;
  const auto& known = base != nullptr && base->rows.field == field ? *base : none;
  received_list list;
  if (!sent)
    return nullptr;
  auto& rows = list.rows.rows;
  rows.reserve(sent->rows.size() + (encoded.copies().empty() ? 0 : known.row_digests.size()));
  list.row_digests.reserve(rows.capacity());
  std::vector<std::size_t> places;  // of the rows that were sent
  const auto keep = [&](std::size_t from, std::size_t count) {
    const auto* row = known.rows.rows.data() + from;
    const auto* digest = known.row_digests.data() + from;
    rows.insert(rows.end(), row, row + count);
    list.row_digests.insert(list.row_digests.end(), digest, digest + count);
  };
  const auto add = [&](std::string_view row) {
    places.push_back(rows.size());
    rows.emplace_back();
    list.row_digests.push_back(digest_of_row(row));
  };
  if (!walk_delta(encoded.copies(), known.row_digests.size(), *sent, keep, add))
    return nullptr;
  list.rows.field = field;
  list.digest = list_digest(field, sent->head, list.row_digests);
  list.head = parsed_like(response_type, sent->head);
  if (list.digest != encoded.digest() || !list.head)
    return nullptr;
  if (!encoded.copies().empty() && encoded.copies_size() <= few_copies &&
      data->size() <= few_rows_bytes)
    list.similar_to = known.digest;
  // The rows that stay count by their mean size, since visiting each would miss the CPU's cache.
  list.bytes = known.bytes * (rows.size() - places.size()) /
               std::max<std::size_t>(1, known.row_digests.size());
  for (std::size_t at = 0; at < places.size(); ++at) {
    auto& row = rows[places[at]];
    row = received_rows.find_or_parse(*row_type, list.row_digests[places[at]], sent->rows[at]);
    if (!row)
      return nullptr;
    list.bytes += row->bytes();
  }
  return std::make_shared<counted_list>(std::move(list));
}

cache_account& received_lists_account() {
  static cache_account account(cache_kind::lists);
  return account;
}

bool is_slow_to_copy(const received_list& list) {
  return list.bytes > std::size_t{1} << 20;
}

messages::QueryMeta& meta_of_list(google::protobuf::Message& response) {
  const auto* field = response.GetDescriptor()->FindFieldByName("meta");
  return static_cast<messages::QueryMeta&>(
      *response.GetReflection()->MutableMessage(&response, field));
}

caf::message attach_list(received_list_ptr list, messages::QueryMeta meta) {
  auto& encoded = *meta.mutable_encoded();
  encoded.Clear();
  encoded.set_digest(list->digest);
  encoded.set_size(list->bytes);  // so that it is never read as an empty one
  std::unique_ptr<google::protobuf::Message> response(list->head->New());
  meta_of_list(*response) = std::move(meta);
  return messages::to_actor_message(std::move(response), std::move(list));
}

received_list_ptr attached_list(const caf::message& response) {
  return std::static_pointer_cast<const received_list>(attachment_in(response));
}

received_list_ptr attached_list(caf::local_actor& self) {
  return std::static_pointer_cast<const received_list>(attachment_in_current_message(self));
}

}  // namespace troupe::actors
