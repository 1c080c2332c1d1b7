#include "gateway/http/kv/kv.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "actors/system/http_text.hpp"
#include "gateway/http/kv/kv_key.hpp"
#include "gateway/http/page.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/stream_events.hpp"
#include "gateway/http/url.hpp"
#include "messages/command.pb.h"
#include "messages/go_compat/go_duration.hpp"
#include "messages/kv/kv_ttl.hpp"
#include "messages/text/uuid.hpp"

namespace troupe::gateway {

using m::errc;
using m::failure;
using m::result;

namespace {

constexpr meta_style kv_style{.effective_consistency = false};

result<std::string> parse_key(const api_request& http) {
  std::string key(http.path_tail());
  if (auto valid = validate_key(key); http.validates_keys && !valid)
    return valid.error();
  return key;
}

result<std::string> required_key(const api_request& http) {
  if (http.path_tail().empty())
    return failure{errc::bad_request, "Missing key name"};
  return parse_key(http);
}

// A read of the key that the path names, which is put into `field`.
template <class Message>
result<Message> read_keys(const api_request& http, std::string* (Message::*field)(),
                          result<std::string> (*key_of)(const api_request&)) {
  auto query = read_query<Message>(http);
  if (!query)
    return query;
  auto key = key_of(http);
  if (!key)
    return key.error();
  *((*query).*field)() = std::move(*key);
  return query;
}

failure conflicting_flags(const api_request& http) {
  return {errc::bad_request, "Conflicting flags: " + encode_query(http.query) + "\n"};
}

api_response entries_response(m::KvEntries& answer, const api_request& http) {
  if (answer.entries().empty()) {
    api_response response;
    response.status = 404;
    add_query_meta(response, answer.meta(), kv_style);
    return response;
  }
  return list_response(answer.meta(), answer.entries(), http, kv_style);
}

api_response write_response(const m::CommandResult& answer) {
  if (!answer.error().empty())
    return render_failure({errc::failed, "raft apply failed: " + answer.error()});
  return json_text_response(answer.done() ? "true" : "false");
}

// In the order in which they came about. Of those of one write the last alone names its index: who
// goes on there has seen all of them.
void add_changes(const m::KvNews& news, std::string& out) {
  struct change {
    std::uint64_t index;
    std::string_view type;
    const google::protobuf::Message* row;
  };
  std::vector<change> changes;
  for (const auto& removal : news.removals())
    changes.push_back({removal.index(), "delete", &removal});
  for (const auto& entry : news.entries())
    changes.push_back({entry.modify_index(), "put", &entry});
  std::stable_sort(changes.begin(), changes.end(),
                   [](const change& a, const change& b) { return a.index < b.index; });
  if (news.is_compacted() && !changes.empty())
    out += compacted_word;
  for (auto each = changes.begin(); each != changes.end(); ++each) {
    const auto next = std::next(each);
    const bool is_last = next == changes.end() || next->index != each->index;
    add_event(out, each->type, is_last ? each->index : each->index - 1, m::to_json(*each->row));
  }
}

// How long the key is to be there; 0: for good.
result<std::int64_t> parse_ttl(const api_request& http) {
  if (!http.has("ttl"))
    return 0;
  const auto ttl = m::parse_go_duration(http.value("ttl"));
  if (auto valid = ttl ? m::check_kv_ttl(*ttl) : result<void>(ttl.error()); !valid)
    return failure{errc::bad_request, "Invalid ttl: " + valid.error().detail};
  return ttl->count();
}

// The verb of a PUT and what it needs; at most one of the three may be asked for.
result<void> parse_verb(const api_request& http, m::KvWrite& write) {
  const bool cas = http.has("cas");
  const bool acquire = http.has("acquire");
  const bool release = http.has("release");
  if (static_cast<int>(cas) + static_cast<int>(acquire) + static_cast<int>(release) > 1)
    return conflicting_flags(http);
  if (cas) {
    const auto modify_index = parse_uint(http.value("cas"));
    if (!modify_index)
      return modify_index.error();
    write.set_verb(m::KvWrite::CAS);
    write.mutable_entry()->set_modify_index(*modify_index);
  } else if (acquire || release) {
    write.set_verb(acquire ? m::KvWrite::LOCK : m::KvWrite::UNLOCK);
    write.mutable_entry()->set_session(
        m::canonical_uuid(http.value(acquire ? "acquire" : "release")));
  }
  return {};
}

}  // namespace

result<m::KvGet> kv_read::parse(api_request& http) {
  return read_keys(http, &m::KvGet::mutable_key, required_key);
}

api_response kv_read::render(m::KvEntries& answer, const api_request& http) {
  if (answer.entries().empty() || !http.has("raw"))
    return entries_response(answer, http);
  api_response response;
  response.content_type = text_type;
  response.body = std::move(*answer.mutable_entries(0)->mutable_value());
  // A stored value must never run as a page of this origin.
  response.header("X-Content-Type-Options", "nosniff").header("Content-Security-Policy", "sandbox");
  add_query_meta(response, answer.meta(), kv_style);
  return response;
}

result<m::KvList> kv_list::parse(api_request& http) {
  return with_page(read_keys(http, &m::KvList::mutable_prefix, parse_key), http);
}

api_response kv_list::render(m::KvEntries& answer, const api_request& http) {
  auto response = entries_response(answer, http);
  tell_next(answer.last(), response);
  return response;
}

result<m::KvKeys> kv_keys::parse(api_request& http) {
  auto query = read_keys(http, &m::KvKeys::mutable_prefix, parse_key);
  if (query) {
    query->set_separator(std::string(http.value("separator")));
    query->set_session(m::canonical_uuid(http.value("session")));
  }
  return with_page(std::move(query), http);
}

api_response kv_keys::render(m::KvKeyNames& answer, const api_request& http) {
  api_response response;
  // As in Consul, the root always exists. A page or a session without keys does not.
  const bool is_root =
      http.path_tail().empty() && !http.has("limit") && !http.has("after") && !http.has("session");
  if (answer.keys().empty() && !is_root) {
    response.status = 404;
  } else {
    response.content_type = json_type;
    m::json_writer out(response.body, http.pretty);
    out.begin_array();
    const bool is_encoded = http.has("url-encoded");  // JSON cannot hold every byte
    for (const auto& key : answer.keys()) {
      if (is_encoded)
        out.text(actors::percent_encoded(key, "/"));
      else
        out.text(key);
    }
    out.end_array();
  }
  add_query_meta(response, answer.meta(), kv_style);
  tell_next(answer.last(), response);
  return response;
}

bool has_kv_news(const api_request& http) {
  return http.path.starts_with("/v1/kv/") && !http.has("keys") && !http.has("limit") &&
         !http.has("after");
}

result<m::KvNewsQuery> kv_news::parse(api_request& http) {
  const bool is_one_key = !http.has("recurse");
  auto query =
      read_keys(http, &m::KvNewsQuery::mutable_prefix, is_one_key ? required_key : parse_key);
  if (query)
    query->set_is_one_key(is_one_key);
  return query;
}

// X-Consul-Index is where the next question begins.
api_response kv_news::render(m::KvNews& answer, const api_request& http) {
  api_response response;
  response.content_type = text_type;
  response.header("X-Consul-Index", answer.reached());
  if (answer.meta().filtered())
    response.header("X-Consul-Results-Filtered-By-Acls", "true");
  if (answer.meta().has_position())
    response.header(position_header, text_of_position(answer.meta().position()));
  if (answer.is_whole())
    add_event(response.body, "snapshot", answer.reached(),
              array_response(answer.entries(), http).body);
  else
    add_changes(answer, response.body);
  return response;
}

result<m::Propose> kv_write::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  auto key = required_key(http);
  if (!key)
    return key.error();
  auto& write = *propose->mutable_command()->mutable_kv();
  if (auto refused = parse_verb(http, write); !refused)
    return refused.error();
  auto& entry = *write.mutable_entry();
  if (http.has("flags")) {
    const auto flags = parse_uint(http.value("flags"));
    if (!flags)
      return flags.error();
    entry.set_flags(*flags);
  }
  const auto ttl = parse_ttl(http);
  if (!ttl)
    return ttl.error();
  write.set_ttl(*ttl);
  entry.set_key(std::move(*key));
  entry.set_value(std::move(http.body));
  return propose;
}

api_response kv_write::render(m::CommandResult& answer, const api_request& /*http*/) {
  return write_response(answer);
}

result<m::Propose> kv_delete::parse(api_request& http) {
  auto propose = write_request<m::Propose>(http);
  if (!propose)
    return propose;
  const bool recurse = http.has("recurse");
  auto key = recurse ? parse_key(http) : required_key(http);
  if (!key)
    return key.error();
  if (recurse && http.has("cas"))
    return conflicting_flags(http);
  auto& write = *propose->mutable_command()->mutable_kv();
  write.set_verb(recurse ? m::KvWrite::DELETE_TREE : m::KvWrite::DELETE);
  if (http.has("cas")) {
    const auto modify_index = parse_uint(http.value("cas"));
    if (!modify_index)
      return modify_index.error();
    write.set_verb(m::KvWrite::DELETE_CAS);
    write.mutable_entry()->set_modify_index(*modify_index);
  }
  write.mutable_entry()->set_key(std::move(*key));
  return propose;
}

api_response kv_delete::render(m::CommandResult& answer, const api_request& /*http*/) {
  return write_response(answer);
}

}  // namespace troupe::gateway
