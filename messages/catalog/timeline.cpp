#include "messages/catalog/timeline.hpp"

#include <charconv>

#include "messages/text/utf8.hpp"

namespace troupe::messages {

namespace {

// "web1 (web)"; one of them, where they are the same or the other is not told.
std::string called(const std::string& id, const std::string& name) {
  if (id.empty() || name.empty() || id == name)
    return id.empty() ? name : id;
  return id + " (" + name + ")";
}

std::string subject_of(const TimelineEntry& entry) {
  const auto& kind = entry.kind();
  const auto service = called(entry.service_id(), entry.service_name());
  const auto on_node = " on " + entry.node();
  if (kind == timeline_kinds::check)
    return "check " + entry.check_id() + (service.empty() ? "" : " of " + service) + on_node;
  if (kind == timeline_kinds::tag)
    return "tag " + entry.name() + " of " + service + on_node;
  if (kind == timeline_kinds::maintenance)
    return "maintenance of " + (service.empty() ? entry.node() : service + on_node);
  if (kind == timeline_kinds::session)
    return "session " + called(entry.session_id(), entry.name()) + on_node;
  if (kind == timeline_kinds::peering)
    return "peering " + entry.name();
  if (kind == timeline_kinds::kv)
    return "kv " + (entry.name().empty() ? "/" : entry.name());
  return kind == timeline_kinds::leader ? kind : kind + " " + entry.node();
}

template <class Number>
bool take_number(std::string_view text, Number& into) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), into);
  return error == std::errc() && end == text.data() + text.size();
}

// C0, DEL and C1: what moves a cursor or begins a sequence of a terminal.
bool is_control(std::uint32_t code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0);
}

}  // namespace

timeline_place place_of(const TimelineEntry& entry) {
  return {entry.index(), entry.number()};
}

std::string to_text(timeline_place place) {
  return std::to_string(place.index) + "." + std::to_string(place.number);
}

std::optional<timeline_place> parse_timeline_place(std::string_view text) {
  timeline_place place;
  const auto dot = text.find('.');
  if (dot == std::string_view::npos || !take_number(text.substr(0, dot), place.index) ||
      !take_number(text.substr(dot + 1), place.number))
    return std::nullopt;
  return place;
}

std::string what_happened(const TimelineEntry& entry) {
  const bool is_turn = !entry.was().empty() && entry.was() != entry.now();
  return in_one_line(subject_of(entry) + ": " + (is_turn ? entry.was() + " -> " : "") +
                     entry.now());
}

std::string in_one_line(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    const auto next = first_utf8_character(text);
    const auto length = next.length_bytes == 0 ? 1 : next.length_bytes;
    if (next.length_bytes == 0)
      append_utf8(line, replacement_character);
    else if (!is_control(next.code))
      line.append(text.substr(0, length));
    else if (!line.empty() && line.back() != ' ')
      line += ' ';
    text.remove_prefix(length);
  }
  while (line.ends_with(' '))
    line.pop_back();
  return line;
}

}  // namespace troupe::messages
