#include "actors/rpc/results/encoded_answer.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <zlib.h>

#include "actors/rpc/results/canonical_bytes.hpp"
#include "actors/rpc/results/digest.hpp"
#include "actors/rpc/results/list_delta.hpp"
#include "actors/runtime/io_thread.hpp"
#include "actors/runtime/isolation.hpp"
#include "actors/telemetry/metrics.hpp"
#include "messages/limits/queries.hpp"

namespace troupe::actors {

namespace {

// Thousands of copies may wait for the network at once. Less than this is not worth zlib's start.
constexpr std::size_t deflated_bytes_min = 4096;
constexpr std::size_t deflated_inline_bytes_max = std::size_t{128} * 1024;
constexpr std::size_t inflation_max = 1032;            // of the format
constexpr std::size_t changing_list_bytes_min = 1024;  // below it a delta saves too little

std::string deflated(const std::string& bytes) {
  uLongf size = compressBound(bytes.size());
  std::string out(size, '\0');
  messages::ensure(compress2(reinterpret_cast<Bytef*>(out.data()), &size,
                             reinterpret_cast<const Bytef*>(bytes.data()), bytes.size(),
                             Z_BEST_SPEED) == Z_OK);
  return out.substr(0, size);
}

void set_encoded_data(messages::EncodedAnswer& message, std::string bytes) {
  message.set_size(bytes.size());
  message.set_is_deflated(bytes.size() >= deflated_bytes_min);
  message.set_data(message.is_deflated() ? deflated(bytes) : std::move(bytes));
}

// A small response, or one that is no list.
struct encoded_message final : written_answer {
  messages::EncodedAnswer message;
  std::size_t bytes() const override { return message.data().capacity(); }
};

struct list_version {
  std::string digest;
  row_fingerprints rows;
};

struct list_history : written_answer {
  std::vector<std::shared_ptr<const list_version>> versions;  // the newest first

  std::size_t bytes() const override {
    std::size_t sum = 0;
    for (const auto& each : versions)
      sum += 2 * sizeof(list_version) + each->rows.size() * sizeof(std::uint64_t);
    return sum;
  }
  written_ptr history() const override { return std::make_shared<list_history>(*this); }

  void add_versions_of(const list_history& earlier) {
    std::size_t rows = 0;
    for (const auto& each : earlier.versions) {
      if (versions.size() > messages::limits::delta_history_max ||
          rows >= messages::limits::delta_history_rows_max)
        return;
      if (each->digest != versions.front()->digest) {
        versions.push_back(each);
        rows += each->rows.size();
      }
    }
  }
};

// A delta, or without copies the whole list.
struct list_form {
  std::vector<row_range> copies = {};
  std::size_t size = 0;  // before compression
  std::optional<messages::EncodedAnswer> message = {};
  std::vector<std::function<void()>> waiting = {};  // for a worker to make the message
};

// It keeps the rows' bytes alone, a tenth of what their shared_rows would pin.
class encoded_list final : public list_history {
 public:
  encoded_list(int field, split_list parts, std::vector<row_digest> digests,
               const written_answer* previous)
      : field_(field),
        head_(std::move(parts.head)),
        digests_(std::move(digests)),
        rows_(digests_.size()) {
    versions.push_back(std::make_shared<list_version>(
        list_version{list_digest(field_, head_, digests_), fingerprints_of(digests_)}));
    if (const auto* earlier = dynamic_cast<const list_history*>(previous))
      add_versions_of(*earlier);
    if (const auto* earlier = dynamic_cast<const encoded_list*>(previous))
      share_rows_of(*earlier);
    whole_.size = head_.size();
    for (std::size_t at = 0; at < rows_.size(); ++at) {
      if (!rows_[at])
        rows_[at] = std::make_shared<const std::string>(parts.rows[at]);
      whole_.size += parts.rows[at].size();
    }
  }

  // The rows, the whole form if it does not compress, and the deltas.
  std::size_t bytes() const override {
    constexpr std::size_t row_overhead = 96;
    return list_history::bytes() + rows_.size() * row_overhead + 2 * size() + delta_bytes_max();
  }
  const std::string& digest() const { return versions.front()->digest; }
  std::size_t size() const { return whole_.size; }

  list_form& form_for(const std::string& base) const {
    const auto version = std::ranges::find(versions, base, &list_version::digest);
    if (version == versions.end())
      return whole_;
    const auto [place, is_new] = deltas_.try_emplace(version->get());
    if (is_new)
      place->second = plan_delta(**version);
    return place->second.copies.empty() ? whole_ : place->second;
  }

  // On any thread.
  messages::EncodedAnswer encode(const list_form& form) const {
    messages::EncodedAnswer message;
    message.set_digest(digest());
    message.set_list_field(static_cast<std::uint32_t>(field_));
    for (const auto& range : form.copies) {
      auto& copy = *message.add_copies();
      copy.set_from(range.from);
      copy.set_to(range.to);
      copy.set_count(range.count);
    }
    auto data = head_;
    for_rows_sent(form, [&](const std::string& row) { append_row(data, field_, row); });
    set_encoded_data(message, std::move(data));
    return message;
  }

 private:
  std::size_t delta_bytes_max() const { return size() / 2; }

  void share_rows_of(const encoded_list& earlier) {
    for (const auto& [from, to, count] :
         common_rows(earlier.versions.front()->rows, versions.front()->rows)) {
      for (std::uint32_t at = 0; at < count; ++at) {
        if (digests_[to + at] == earlier.digests_[from + at])
          rows_[to + at] = earlier.rows_[from + at];
      }
    }
  }

  template <class Visit>
  void for_rows_sent(const list_form& form, const Visit& visit) const {
    std::size_t at = 0;
    for (const auto& range : form.copies) {
      for (; at < range.to; ++at)
        visit(*rows_[at]);
      at += range.count;
    }
    for (; at < rows_.size(); ++at)
      visit(*rows_[at]);
  }

  list_form plan_delta(const list_version& base) const {
    list_form delta{.copies = common_rows(base.rows, versions.front()->rows)};
    delta.size = head_.size() + delta.copies.size() * sizeof(messages::CopiedRows);
    for_rows_sent(delta, [&](const std::string& row) { delta.size += row.size(); });
    if (delta_bytes_ + delta.size >= delta_bytes_max())
      return {};
    delta_bytes_ += delta.size;
    return delta;
  }

  int field_;
  std::string head_;
  std::vector<row_digest> digests_;
  std::vector<std::shared_ptr<const std::string>> rows_;
  mutable list_form whole_;
  mutable std::map<const list_version*, list_form> deltas_;  // by base
  mutable std::size_t delta_bytes_ = 0;
};

// 0: it has no list of several rows.
int list_field_of(const google::protobuf::Message& answer) {
  const auto& type = *answer.GetDescriptor();
  for (int at = 0; at < type.field_count(); ++at) {
    const auto* field = type.field(at);
    if (field->is_repeated() && field->message_type() != nullptr && !field->is_map() &&
        answer.GetReflection()->FieldSize(answer, field) > 1)
      return field->number();
  }
  return 0;
}

bool is_known_to(const messages::RequestContext& asked, const std::string& digest) {
  return digest == asked.known_digest() || digest == asked.delta().base();
}

void put_unchanged(const std::string& digest, std::size_t size, messages::QueryMeta& into) {
  into.mutable_encoded()->set_digest(digest);
  into.mutable_encoded()->set_size(size);  // so that it is never read as an empty one
}

struct list_form_metrics {
  explicit list_form_metrics(const char* form)
      : sent(process_metrics().counter(
            {"rpc.lists.sent", {{"form", form}}},
            "Lists that qualify for deltas, sent as a delta or in full.")),
        bytes(process_metrics().counter(
            {"rpc.lists.sent_bytes", {{"form", form}}},
            "The size of the lists and deltas in rpc.lists.sent, after compression.")) {}

  counter_metric& sent;
  counter_metric& bytes;
};

void count_sent_list(const messages::EncodedAnswer& message) {
  static const list_form_metrics full("full");
  static const list_form_metrics delta("delta");
  const auto& form = message.copies().empty() ? full : delta;
  form.sent.add();
  form.bytes.add(static_cast<double>(message.ByteSizeLong()));
}

}  // namespace

written_ptr encode_answer(google::protobuf::Message& answer, const row_list& rows,
                          const written_ptr& previous) {
  constexpr std::size_t row_prefix_bytes = 10;
  split_list parts;
  std::vector<row_digest> digests;
  parts.rows.reserve(rows.rows.size());
  digests.reserve(rows.rows.size());
  auto size = answer.ByteSizeLong();
  for (const auto& row : rows.rows) {
    size += parts.rows.emplace_back(row->wire()).size();
    digests.push_back(row->digest());
  }
  if (size + digests.size() * row_prefix_bytes > messages::limits::encoded_answer_bytes_max)
    return nullptr;
  auto bytes = canonical_bytes(answer);
  const bool has_deltas =
      size >= (previous ? changing_list_bytes_min : messages::limits::delta_list_bytes_min);
  if (has_deltas && digests.size() > 1) {
    parts.head = std::move(bytes);
    return std::make_shared<encoded_list>(rows.field, std::move(parts), std::move(digests),
                                          previous.get());
  }
  if (const int field = has_deltas && digests.empty() ? list_field_of(answer) : 0; field != 0) {
    parts = split_rows(bytes, field).value();
    for (const auto row : parts.rows)
      digests.push_back(digest_of_row(row));
    return std::make_shared<encoded_list>(field, std::move(parts), std::move(digests),
                                          previous.get());
  }
  for (const auto row : parts.rows)
    append_row(bytes, rows.field, row);
  const auto made = std::make_shared<encoded_message>();
  made->message.set_digest(sha256_digest_of(bytes));
  set_encoded_data(made->message, std::move(bytes));
  return made;
}

void put_encoded(const written_answer& written, const messages::RequestContext& asked,
                 messages::QueryMeta& into) {
  if (const auto* small = dynamic_cast<const encoded_message*>(&written)) {
    if (is_known_to(asked, small->message.digest()))
      return put_unchanged(small->message.digest(), small->message.size(), into);
    *into.mutable_encoded() = small->message;
    return;
  }
  const auto& list = dynamic_cast<const encoded_list&>(written);
  if (is_known_to(asked, list.digest()))
    return put_unchanged(list.digest(), list.size(), into);
  auto& form = list.form_for(asked.delta().base());
  if (!form.message)
    form.message = list.encode(form);
  count_sent_list(*form.message);
  *into.mutable_encoded() = *form.message;
}

bool is_slow_to_encode(const written_answer& written, const messages::RequestContext& asked) {
  const auto* list = dynamic_cast<const encoded_list*>(&written);
  if (list == nullptr || is_known_to(asked, list->digest()))
    return false;
  const auto& form = list->form_for(asked.delta().base());
  return !form.message && form.size > deflated_inline_bytes_max;
}

void encode_on_worker(io_thread& home, const written_ptr& written,
                      const messages::RequestContext& asked, std::function<void()> done) {
  const auto list = std::static_pointer_cast<const encoded_list>(written);
  auto& form = list->form_for(asked.delta().base());
  form.waiting.push_back(std::move(done));
  if (form.waiting.size() > 1)
    return;
  // Empty after an exception: put_encoded() tries again.
  const auto made = std::make_shared<std::optional<messages::EncodedAnswer>>();
  home.run_beside(
      [list, &form, made] {
        (void)completes(fault_area::read, "encoding a list", [&] { *made = list->encode(form); });
      },
      [list, &form, made] {
        form.message = std::move(*made);
        for (const auto& each : std::exchange(form.waiting, {}))
          each();
      });
}

std::optional<std::string> inflated_data(const messages::EncodedAnswer& encoded) {
  const auto& data = encoded.data();
  uLongf size = encoded.size();
  if (!encoded.is_deflated())
    return data.size() == size ? std::optional(data) : std::nullopt;
  if (size > messages::limits::encoded_answer_bytes_max || size > data.size() * inflation_max)
    return std::nullopt;
  std::string out(size, '\0');
  if (uncompress(reinterpret_cast<Bytef*>(out.data()), &size,
                 reinterpret_cast<const Bytef*>(data.data()), data.size()) != Z_OK ||
      size != out.size())
    return std::nullopt;
  return out;
}

messages::result<void> decode_answer(const messages::EncodedAnswer& encoded,
                                     google::protobuf::Message& into) {
  const auto bytes = inflated_data(encoded);
  if (!bytes || !encoded.copies().empty() || !into.MergeFromString(*bytes))
    return messages::failure{messages::errc::corrupt, "failed to decode the server's response"};
  return {};
}

}  // namespace troupe::actors
