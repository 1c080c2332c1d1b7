#include "gateway/http/streams/stream_events.hpp"

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "gateway/http/kv/kv.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "gateway/http/streams/row_changes.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

namespace {

constexpr std::string_view no_news = ":\n\n";

// Moves on where its client begins again, and tells nothing.
std::string progress(answer_indexes indexes) {
  return indexes.now == indexes.before ? std::string(no_news)
                                       : "id: " + std::to_string(indexes.now) + "\n\n";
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
  std::string events_of(api_response& answer, answer_indexes indexes) override {
    rights_ = parse_position(position_in(answer)).rights();
    const bool is_same_index = indexes.now == indexes.before;
    if (is_same_index && is_incremental_)
      return std::string(no_news);
    // An index may grow by what changes beside a list, and permissions change a list without it.
    const auto now = std::hash<std::string>()(answer.body);
    const auto before = std::exchange(told_, now);
    if (before ? *before == now : is_same_index)
      return progress(indexes);
    return "id: " + std::to_string(indexes.now) +
           "\ndata: " + (answer.status == 404 ? "null" : answer.body) + "\n\n";
  }

 private:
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
  explicit row_events(row_names names) : rows_(names) {}

  std::string parameters() const override { return position_query(position_); }
  std::string events_of(api_response& answer, answer_indexes indexes) override {
    const auto events = has_only_changes(answer) ? of_changes(answer) : of_whole(answer, indexes);
    position_ = position_in(answer);
    return events.empty() ? progress(indexes) : events;
  }

 private:
  using changes = std::vector<row_changes::change>;

  // They came together, so only behind the last one everything up to the index was told.
  static void add_together(std::string& events, const changes& all, answer_indexes indexes) {
    for (const auto& each : all)
      add_event(events, each.is_removal ? "delete" : "put",
                &each == &all.back() ? indexes.now : indexes.before, each.data);
  }

  std::string of_whole(const api_response& answer, answer_indexes indexes) {
    const std::string_view all = answer.status == 404 ? "[]" : std::string_view(answer.body);
    const auto found = rows_.take_in(all);
    std::string events;
    if (std::exchange(has_begun_, true)) {
      if (parse_position(position_).reached() != 0 && !found.empty())
        events = compacted_word;
      add_together(events, found, indexes);
    } else if (indexes.now != indexes.before) {
      // Whoever comes back and has seen this state needs it for comparison alone.
      add_event(events, "snapshot", indexes.now, all);
    }
    return events;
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
  bool has_begun_ = false;
  std::string position_;  // empty: the servers told none
};

// The servers tell which keys have changed: see kv_news.
class key_events final : public change_events {
 public:
  bool asks_for_changes() const override { return true; }
  std::string parameters() const override { return position_query(position_); }
  std::string events_of(api_response& answer, answer_indexes indexes) override {
    position_ = position_in(answer);
    return answer.body.empty() ? progress(indexes) : std::move(answer.body);
  }

 private:
  std::string position_;
};

}  // namespace

void add_event(std::string& out, std::string_view type, std::uint64_t id, std::string_view data) {
  out.append("event: ").append(type).append("\nid: ").append(std::to_string(id));
  out.append("\ndata: ").append(data).append("\n\n");
}

std::unique_ptr<event_maker> make_events(const api_request& asked, row_names names) {
  if (asked.value("stream") != "changes")
    return std::make_unique<state_events>(asked.has("new") || asked.has("changed"));
  if (has_kv_news(asked))
    return std::make_unique<key_events>();
  return std::make_unique<row_events>(names);
}

}  // namespace troupe::gateway
