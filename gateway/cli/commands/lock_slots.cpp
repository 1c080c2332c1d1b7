#include "gateway/cli/commands/lock_slots.hpp"

#include <filesystem>

#include <boost/json.hpp>

#include "messages/json/json_writer.hpp"

namespace troupe::gateway::cli {

void lock_slots::keep_only(const std::set<std::string>& alive) {
  std::erase_if(holders, [&alive](const std::string& each) { return !alive.contains(each); });
}

std::string to_json(const lock_slots& slots) {
  std::string json;
  messages::json_writer out(json);
  out.begin_object();
  out.key("Limit").number(slots.limit);
  out.key("Holders").begin_object();
  for (const auto& each : slots.holders)
    out.key(each).boolean(true);
  out.end_object().end_object();
  return json;
}

messages::result<lock_slots> parse_lock_slots(std::string_view json) {
  boost::system::error_code malformed;
  const auto read = boost::json::parse({json.data(), json.size()}, malformed);
  const auto* object = malformed ? nullptr : read.if_object();
  const auto* limit = object == nullptr ? nullptr : object->if_contains("Limit");
  const auto* holders = object == nullptr ? nullptr : object->if_contains("Holders");
  if (limit == nullptr || !limit->is_int64() || (holders != nullptr && !holders->is_object()))
    return messages::failure{messages::errc::corrupt,
                             "lock decoding failed: expected a JSON object with Limit and Holders"};
  lock_slots slots{.limit = limit->as_int64()};
  if (holders != nullptr) {
    for (const auto& each : holders->as_object())
      slots.holders.emplace(each.key());
  }
  return slots;
}

std::string key_below(std::string_view prefix, std::string_view name) {
  auto key = (std::filesystem::path(prefix) / name).lexically_normal().string();
  return key.substr(std::min(key.find_first_not_of('/'), key.size()));
}

}  // namespace troupe::gateway::cli
