#include "actors/agent/watches/watch_core.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "messages/gossip/event.pb.h"
#include "messages/json/json_codec.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/kv/kv.pb.h"
#include "messages/limits/lookup.hpp"

namespace troupe::actors::watches {

namespace {

// Consul's: 5 s after the first failure, 20 s after the second, 45 s ...
constexpr std::chrono::seconds retry_pause{5};
constexpr std::chrono::seconds retry_pause_max{180};
// An answer without an index is there at once, again and again.
constexpr std::chrono::seconds unindexed_pause{5};

// The codec reads objects: the list is put into one.
template <class Message>
messages::result<Message> parse_list(const char* field, const std::string& body) {
  Message all;
  const auto read =
      messages::from_json(fmt::format("{{\"{}\":{}}}", field, body), all, {.ignore_unknown = true});
  if (!read)
    return read.error();
  return all;
}

// Of a 200 response, which may be a proxy's error page. Other types pass their body on as it is.
bool is_readable(const std::string& type, const std::string& body) {
  if (type == "event")
    return parse_list<messages::AgentEvents>("events", body).has_value();
  return !type.starts_with("key") || parse_list<messages::KvEntries>("entries", body).has_value();
}

// As the handlers of Consul get an entry: its session is named though there is none.
void write_entry(const messages::KvEntry& entry, messages::json_writer& out) {
  out.begin_object();
  out.key("Key").text(entry.key());
  out.key("CreateIndex").number(entry.create_index());
  out.key("ModifyIndex").number(entry.modify_index());
  out.key("LockIndex").number(entry.lock_index());
  out.key("Flags").number(entry.flags());
  out.key("Value");
  if (entry.value().empty())
    out.null();
  else
    out.base64(entry.value());
  out.key("Session").text(entry.session());
  out.end_object();
}

std::string hash_of(const std::string& service) {
  messages::AgentService shown;
  (void)messages::from_json(service, shown, {.ignore_unknown = true});
  return shown.content_hash();
}

}  // namespace

std::string watch_core::target() const {
  if (!hash_.empty())
    return fmt::format("{}&hash={}", target_, hash_);
  // Only a request with an index gets last known rows.
  if (spans_datacenters_)
    return fmt::format("{}&deadline={}s&index={}", target_,
                       std::chrono::seconds(messages::limits::lookup_deadline_max).count(),
                       std::max<std::uint64_t>(index_, 1));
  return index_ == 0 ? target_ : fmt::format("{}&index={}", target_, index_);
}

watch_step watch_core::on_answer(watch_answer answer) {
  if (answer.status == 200 && last_body_ != answer.body && !is_readable(type_, answer.body))
    answer = {.body = "the response is not the expected JSON list"};
  const bool is_there = answer.status == 200;
  // A 404 without an index is not from the KV store.
  const bool is_missing_key = answer.status == 404 && answer.index != 0 && type_.starts_with("key");
  watch_step step;
  if (!is_there && !is_missing_key) {
    ++failures_;
    step.pause = std::min(retry_pause * failures_ * failures_,
                          spans_datacenters_ ? retry_pause : retry_pause_max);
    const auto why = answer.status == 0 ? answer.body
                                        : fmt::format("Unexpected response code: {} ({})",
                                                      answer.status, answer.body);
    step.complaint = fmt::format("Watch errored: type={} error=\"{}\" retry={}s", type_, why,
                                 step.pause.count());
    step.failure = {messages::errc::failed, why};
    index_ = 0;
    hash_.clear();
    failures_ = std::min(failures_, 10);  // the pause grows no more
    return step;
  }
  failures_ = 0;
  if (type_ == "agent_service")
    hash_ = hash_of(answer.body);
  if (answer.index == 0 && hash_.empty())
    step.pause = unindexed_pause;
  // Not further than what was seen: the state was restored, or another one is asked.
  const auto before = std::exchange(index_, answer.index < index_ ? 0 : answer.index);
  // In a failover, a service's instances change while its local index stays.
  if ((answer.index == before && before != 0 && type_ != "service") || last_body_ == answer.body)
    return step;
  auto json = is_there ? shown(answer.body) : "null";
  last_body_ = std::move(answer.body);
  if (!json.empty())
    step.news = {answer.index, json + "\n"};
  return step;
}

std::string watch_core::shown(const std::string& body) {
  if (type_ == "event")
    return new_events(body);
  if (!type_.starts_with("key"))
    return body;
  const auto found = *parse_list<messages::KvEntries>("entries", body);
  std::string json;
  messages::json_writer out(json);
  if (type_ == "key" && found.entries_size() == 1) {
    write_entry(found.entries(0), out);
    return json;
  }
  out.begin_array();
  for (const auto& entry : found.entries())
    write_entry(entry, out);
  out.end_array();
  return json;
}

// Those after the last one that was told; empty: none.
std::string watch_core::new_events(const std::string& body) {
  const auto all = *parse_list<messages::AgentEvents>("events", body);
  const auto& events = all.events();
  const auto last = std::find_if(events.begin(), events.end(),
                                 [this](const auto& event) { return event.id() == last_event_; });
  auto next = last == events.end() ? events.begin() : last + 1;
  if (next == events.end() && !last_event_.empty())
    return {};
  std::string json;
  messages::json_writer out(json);
  out.begin_array();
  for (; next != events.end(); ++next) {
    out.message(*next);
    last_event_ = next->id();
  }
  out.end_array();
  return json;
}

}  // namespace troupe::actors::watches
