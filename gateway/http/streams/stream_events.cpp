#include "gateway/http/streams/stream_events.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "gateway/http/catalog/lookup_options.hpp"
#include "gateway/http/kv/kv.hpp"
#include "gateway/http/segmented_body.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/row_changes.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/json/json_writer.hpp"
#include "messages/limits/http.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::gateway {

namespace {

using memo_kind = stream_memo::kind;

event_text as_events(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

// Moves on where its client begins again, and tells nothing.
event_text progress(answer_indexes indexes) {
  return as_events(indexes.now == indexes.before ? std::string(keep_alive_event)
                                                 : "id: " + std::to_string(indexes.now) + "\n\n");
}

event_text whole_body(const api_response& answer) {
  if (answer.shared_body)
    return answer.shared_body;
  std::string joined;
  answer.append_body_to(joined);
  return as_events(std::move(joined));
}

body_segments rows_in(const api_response& answer) {
  if (answer.status == 404)
    return {};
  return answer.segments ? answer.segments->all() : body_segments(&answer.shared_body, 1);
}

// One event with the whole body, made once for all streams.
event_text whole_event(const api_response& answer, memo_kind what, std::uint64_t index,
                       const char* if_absent) {
  const stream_memo::key key{.what = what, .index = index};
  if (auto known = answer.memo->find(key))
    return known;
  const auto data = answer.status == 404 ? as_events(if_absent) : whole_body(answer);
  std::string event;
  add_event(event, what == memo_kind::snapshot ? "snapshot" : "", index, *data);
  return answer.memo->keep(key, std::move(event), data->size());
}

bool is_timeline(const api_request& asked) {
  return asked.path == "/v1/timeline";
}

// The position also names the permissions of the last response, so that a server notices a change
// of them between two requests.
std::string position_in(const api_response& answer) {
  return std::string(answer.header_value(position_header).value_or(""));
}

std::string position_query(std::string_view position) {
  return "&" + std::string(position_parameter) + "=" + std::string(position);
}

// Each state as a whole.
class state_events final : public event_maker {
 public:
  explicit state_events(bool is_incremental) : is_incremental_(is_incremental) {}

  // Starting at 0 makes servers that do not know the mark return whole lists too.
  std::string parameters() const override {
    return position_query("0." + std::to_string(rights_) + std::string(whole_only_mark));
  }
  event_text events_of(const api_response& answer, answer_indexes indexes) override {
    rights_ = parse_position(position_in(answer)).rights();
    if (indexes.now == indexes.before && is_incremental_)
      return progress(indexes);
    auto& hash = answer.memo->hash;
    if (!hash)  // a missing key is another state than an empty ?raw value
      hash = std::hash<std::string>()(*whole_body(answer)) + answer.status;
    const bool differs = is_news(*hash, indexes);
    told_ = hash;
    if (!differs)
      return progress(indexes);
    return whole_event(answer, memo_kind::state, indexes.now, "null");
  }
  bool reads_body(const api_response& answer, answer_indexes indexes) const override {
    const auto& memo = *answer.memo;
    return !memo.hash || (is_news(*memo.hash, indexes) &&
                          !memo.find({.what = memo_kind::state, .index = indexes.now}));
  }

 private:
  // An index may grow by what changes beside a list, and permissions change a list without it.
  bool is_news(std::size_t hash, answer_indexes indexes) const {
    return told_ ? *told_ != hash : indexes.now != indexes.before;
  }

  bool is_incremental_;  // a response holds only what is new since the index
  std::uint64_t rights_ = 0;
  std::optional<std::size_t> told_;  // hash of the state that was told last
};

// Single changes. Whoever may ask no longer is told so and let go.
class change_events : public event_maker {
 public:
  std::string last_event(const api_response& refusal) const override {
    if (refusal.status < 400 || refusal.status >= 500 || refusal.status == 429)
      return {};
    std::string data;
    m::json_writer(data).text(refusal.body);
    return "event: end\ndata: " + data + "\n\n";
  }
};

// The servers tell each one while they know all since the last answer. Else, and of the lists that
// they do not follow, changes are found by comparing an answer with the one before.
class row_events final : public change_events {
 public:
  row_events(row_names names, bool only_adds) : rows_(names), only_adds_(only_adds) {}

  std::string parameters() const override { return position_query(position_); }
  event_text events_of(const api_response& answer, answer_indexes indexes) override {
    const auto events =
        has_only_changes(answer) ? as_events(of_changes(answer)) : of_whole(answer, indexes);
    position_ = position_in(answer);
    return events->empty() ? progress(indexes) : events;
  }
  bool reads_body(const api_response& answer, answer_indexes indexes) const override {
    const auto& memo = *answer.memo;
    if (has_only_changes(answer) || !memo.rows)
      return true;
    if (has_begun_)
      return !is_unchanged(memo) && !memo.find(changes_key(indexes));
    return indexes.now != indexes.before &&
           !memo.find({.what = memo_kind::snapshot, .index = indexes.now});
  }

  std::size_t bytes_to_read(const api_response& answer) const override {
    const bool is_followed = parse_position(position_in(answer)).reached() != 0;
    return answer.body_size() - (is_followed ? 0 : rows_.unchanged_bytes(rows_in(answer)));
  }

 private:
  using changes = std::vector<row_changes::change>;

  // They came together, so only behind the last one everything up to the index was told.
  static void add_together(std::string& events, const changes& all, answer_indexes indexes) {
    for (const auto& each : all)
      add_event(events, each.is_removal ? "delete" : "put",
                &each == &all.back() ? indexes.now : indexes.before, each.data);
  }

  bool is_unchanged(const stream_memo& memo) const { return rows_.serial() == memo.rows->serial(); }

  stream_memo::key changes_key(answer_indexes indexes) const {
    const bool has_gap = parse_position(position_).reached() != 0;
    return {.what = has_gap ? memo_kind::changes_after_gap : memo_kind::changes,
            .index = indexes.now,
            .index_before = indexes.before,
            .rows_before = rows_.serial()};
  }

  event_text of_whole(const api_response& answer, answer_indexes indexes) {
    auto& memo = *answer.memo;
    if (!memo.rows)
      memo.rows = rows_.table_of(rows_in(answer));
    if (parse_position(position_in(answer)).reached() != 0)
      memo.rows->by_key();  // single changes follow, and those get no worker
    auto events = as_events({});
    if (std::exchange(has_begun_, true) || (only_adds_ && indexes.before != 0)) {
      if (!is_unchanged(memo))
        events = of_difference(answer, indexes);
    } else if (indexes.now != indexes.before) {
      // Whoever comes back and has seen this state needs it for comparison alone.
      events = whole_event(answer, memo_kind::snapshot, indexes.now, "[]");
    }
    rows_.reset_to(only_adds_ ? nullptr : memo.rows);
    return events;
  }

  event_text of_difference(const api_response& answer, answer_indexes indexes) const {
    auto& memo = *answer.memo;
    const auto key = changes_key(indexes);
    if (auto known = memo.find(key))
      return known;
    const auto found = rows_.changes_to(*memo.rows, rows_in(answer));
    std::string events;
    if (key.what == memo_kind::changes_after_gap && !found.empty())
      events = compacted_word;
    add_together(events, found, indexes);
    // Without a serial, what the client has is its own, and so is the difference.
    return key.rows_before == 0 ? as_events(std::move(events))
                                : memo.keep(key, std::move(events), answer.body_size());
  }

  std::string of_changes(const api_response& answer) {
    std::map<std::uint64_t, changes> by_index;
    for (const auto& each : changes_in(answer))
      rows_.take_one(each.alone, each.is_gone, by_index[each.index]);
    std::string events;
    for (const auto& [index, together] : by_index)
      add_together(events, together, {index - 1, index});
    return events;
  }

  row_changes rows_;
  bool only_adds_;  // a response holds only the rows that are new since the index
  bool has_begun_ = false;
  std::string position_;  // empty: the servers told none
};

// The servers tell which keys have changed: see kv_news.
class key_events final : public change_events {
 public:
  bool asks_for_changes() const override { return true; }
  std::string parameters() const override { return position_query(position_); }
  event_text events_of(const api_response& answer, answer_indexes indexes) override {
    position_ = position_in(answer);
    return answer.shared_body->empty() ? progress(indexes) : answer.shared_body;
  }

 private:
  std::string position_;
};

// A stream has no headers after its start, so it reports a lookup's gaps as events.
class gap_events final : public event_maker {
 public:
  explicit gap_events(std::unique_ptr<event_maker> rows) : rows_(std::move(rows)) {}

  bool asks_for_changes() const override { return rows_->asks_for_changes(); }
  std::string parameters() const override { return rows_->parameters(); }
  event_text events_of(const api_response& answer, answer_indexes indexes) override {
    auto events = rows_->events_of(answer, indexes);
    const auto gaps = gaps_in(answer);
    if (std::exchange(reported_, gaps) == gaps)
      return events;
    return as_events("event: gaps\ndata: " + gaps + "\n\n" + *events);
  }
  bool reads_body(const api_response& answer, answer_indexes indexes) const override {
    return rows_->reads_body(answer, indexes);
  }
  std::string last_event(const api_response& refusal) const override {
    return rows_->last_event(refusal);
  }

 private:
  static std::string gaps_in(const api_response& answer) {
    std::string data;
    m::json_writer out(data);
    out.begin_object();
    for (const auto& [key, header] :
         {std::pair("Unreachable", unreachable_header), std::pair("LastKnown", last_known_header),
          std::pair("Denied", denied_header)}) {
      m::source_list sources;
      m::add_sources(answer.header_value(header).value_or(""), {}, sources);
      out.key(key).begin_array();
      for (const auto& name : sources)
        out.text(name);
      out.end_array();
    }
    out.end_object();
    return data;
  }

  std::unique_ptr<event_maker> rows_;
  std::string reported_;
};

std::unique_ptr<event_maker> make_row_events(const api_request& asked, row_names names) {
  if (asked.value("stream") != "changes")
    return std::make_unique<state_events>(asked.has("new") || asked.has("changed"));
  if (has_kv_news(asked))
    return std::make_unique<key_events>();
  return std::make_unique<row_events>(names, is_timeline(asked));
}

}  // namespace

std::unique_ptr<event_maker> make_events(const api_request& asked, row_names names) {
  if (!spans_sources(asked))
    return make_row_events(asked, names);
  if (names.data() == health_row.data())
    names = sourced_health_row;
  else if (names.data() == instance_row.data())
    names = sourced_instance_row;
  return std::make_unique<gap_events>(make_row_events(asked, names));
}

void share_body(api_response& answer) {
  if (!answer.shared_body && !answer.segments)
    answer.shared_body = as_events(std::exchange(answer.body, {}));
  if (!answer.memo)
    answer.memo = std::make_shared<stream_memo>();
}

std::vector<query_parameter> stream_query(const api_request& asked, std::uint64_t index) {
  // What the stream says itself.
  std::vector<std::string_view> dropped = {"stream", "index",  "wait",
                                           "token",  "pretty", position_parameter};
  // Rows can only be compared in a whole list in JSON.
  if (asked.value("stream") == "changes")
    dropped.insert(dropped.end(), {"raw", "changed"});
  // A page selects the history that a new client begins with. Nothing after it is left out.
  if (is_timeline(asked) && index != 0)
    dropped.insert(dropped.end(), {"limit", "after"});
  auto query = asked.query;
  std::erase_if(query, [&](const query_parameter& each) {
    return std::ranges::find(dropped, each.name) != dropped.end();
  });
  return query;
}

std::chrono::nanoseconds keep_alive_interval(const api_request& asked) {
  using std::chrono::nanoseconds;
  constexpr std::chrono::milliseconds shortest{100};
  const auto wait = m::parse_go_duration(asked.value("wait"));
  if (!wait || wait->count() <= 0)
    return m::limits::stream_keep_alive;
  return std::clamp<nanoseconds>(*wait, shortest, m::limits::stream_keep_alive);
}

}  // namespace troupe::gateway
