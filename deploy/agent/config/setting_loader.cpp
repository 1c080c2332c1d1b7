#include "deploy/agent/config/setting_loader.hpp"

#include <algorithm>
#include <concepts>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/setting_table.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::agent {

namespace {

using google::protobuf::Message;
using messages::Setting;
using std::chrono::nanoseconds;

bool is_in_range(const setting_row& row, const setting_value& value) {
  return (!row.rules.has_min() || value >= row.parse(row.rules.min())) &&
         (!row.rules.has_max() || value <= row.parse(row.rules.max()));
}

std::string range_text(const Setting& rules) {
  if (rules.has_max())
    return rules.has_min() ? "between " + rules.min() + " and " + rules.max()
                           : "at most " + rules.max();
  if (rules.min() == "0")
    return "greater than or equal to zero";
  return rules.min() == "1" || rules.min() == "1ns" ? "greater than zero"
                                                    : "at least " + rules.min();
}

// Here and in member_writer: the error's text after the key, or nothing.
std::string value_fault(const setting_row& row, const setting_value& value) {
  if (const auto choices = words_of(row.rules.one_of()); !choices.empty()) {
    const auto& text = std::get<std::string>(value);
    if (std::ranges::count(choices, text) > 0)
      return {};
    return ": " + messages::go_quote(text) +
           (choices.size() == 2 ? " must be " + choices[0] + " or " + choices[1]
                                : fmt::format(" is not one of {}", fmt::join(choices, ", ")));
  }
  if (is_in_range(row, value))
    return {};
  if (row.is_duration())
    return row.rules.min() == "0s" ? " cannot be negative" : " must be " + range_text(row.rules);
  return fmt::format(" cannot be {}. Must be {}", std::get<std::int64_t>(value),
                     range_text(row.rules));
}

struct member_writer {
  template <class Member>
  std::string operator()(Member* to) const {
    if constexpr (std::same_as<Member, std::int32_t> || std::same_as<Member, nanoseconds>)
      *to = static_cast<Member>(std::get<std::int64_t>(value));
    else
      *to = std::get<Member>(value);
    return {};
  }
  std::string operator()(std::vector<std::string>* to) const {
    const auto* words = std::get_if<std::string>(&value);
    *to = words != nullptr ? std::vector{*words} : std::get<std::vector<std::string>>(value);
    return {};
  }
  std::string operator()(messages::allowed_networks* to) const {
    for (auto cidr : std::get<std::vector<std::string>>(value)) {
      cidr.erase(cidr.find_last_not_of(' ') + 1).erase(0, cidr.find_first_not_of(' '));
      if (!to->add(cidr))
        return ": invalid cidr: " + messages::go_quote(cidr) +
               "; expected a block such as \"10.0.0.0/8\"";
    }
    return {};
  }
  std::string operator()(std::map<std::string, nanoseconds>* to) const {
    for (const auto& [name, text] : std::get<std::map<std::string, std::string>>(value)) {
      const auto time = messages::parse_go_duration(text);
      if (!time)
        return ": invalid duration for " + messages::go_quote(name) + ": " + time.error().detail;
      (*to)[name] = std::max(*time, nanoseconds());
    }
    return {};
  }

  const setting_value& value;
};

template <class T>
concept single_setting = std::constructible_from<setting_member, T*>;
template <class T>
concept repeated_block = !single_setting<T> && requires {
  typename T::value_type;
};

struct setting_loader {
  template <class Block>
  void load(Block& to, const Message& from, const std::string& prefix) {
    to.for_each([&]<class Member>(const char* name, Member& member) {
      const auto* field = from.GetDescriptor()->FindFieldByName(name);
      const auto& reflection = *from.GetReflection();
      if constexpr (single_setting<Member>) {
        load_one(&member, from, setting_named(prefix + name));
      } else if constexpr (repeated_block<Member>) {
        for (int i = 0; i < reflection.FieldSize(from, field); ++i)
          this->load_item(member, reflection.GetRepeatedMessage(from, field, i),
                          prefix + name + "[].");
      } else {
        this->load(member, reflection.GetMessage(from, field), prefix + name + ".");
      }
    });
  }

  template <class Block>
  void load_item(std::vector<Block>& to, const Message& from, const std::string& prefix) {
    load(to.emplace_back(), from, prefix);
  }

  template <class Block>
  void load_item(std::map<std::string, Block>& to, const Message& entry,
                 const std::string& prefix) {
    const auto& reflection = *entry.GetReflection();
    const auto& type = *entry.GetDescriptor();
    load(to[reflection.GetString(entry, type.map_key())],
         reflection.GetMessage(entry, type.map_value()), prefix);
  }

  void load_one(setting_member to, const Message& block, const setting_row& row) {
    auto value = resolve(row, block);
    if (!value || !error.empty())
      return;
    if (row.rules.lowercase())
      value = messages::folded(std::get<std::string>(*value));
    auto fault = value_fault(row, *value);
    if (fault.empty())
      fault = std::visit(member_writer{*value}, to);
    if (!fault.empty())
      error = row.key + fault;
  }

  std::optional<setting_value> resolve_key(const std::string& key) {
    const auto& row = setting_named(key);
    return resolve(row, *row.place_in(given).first);
  }

  std::optional<setting_value> resolve(const setting_row& row, const Message& block) {
    auto own = given_value(row, block);
    auto aliased = row.alias.empty() ? std::nullopt : resolve_key(row.alias);
    if (own && aliased && row.field().is_repeated()) {
      auto& list = std::get<std::vector<std::string>>(*own);
      const auto& first = std::get<std::vector<std::string>>(*aliased);
      list.insert(list.begin(), first.begin(), first.end());
    }
    if (own || aliased)
      return own ? own : aliased;
    const auto& rules = row.rules;
    if (!rules.inherits().empty())
      return resolve_key(rules.inherits());
    if (dev && rules.has_dev_default())
      return row.parse(rules.dev_default());
    if (rules.has_server_default() && resolve_key("server") == setting_value(true))
      return row.parse(rules.server_default());
    return rules.has_default_() ? std::optional(row.parse(rules.default_())) : std::nullopt;
  }

  std::optional<setting_value> given_value(const setting_row& row, const Message& block) {
    if (!is_given(block, row.field()))
      return std::nullopt;
    auto value = read_setting(block, row.field());
    auto zero = std::visit([]<class T>(const T&) { return setting_value(T()); }, value);
    const bool is_negative_duration = row.is_duration() && value < zero;
    switch (row.rules.tolerate()) {
      case Setting::ZERO:
        return value == zero ? std::nullopt : std::optional(value);
      case Setting::UP_TO_ZERO:
        if (is_negative_duration)
          warn(row.key + ": must be greater than zero; using the default");
        return value <= zero ? std::nullopt : std::optional(value);
      case Setting::NEGATIVE:
        return std::max(value, zero);
      case Setting::OUT_OF_RANGE:
        if (is_in_range(row, value))
          return value;
        warn(row.key + ": must be " + range_text(row.rules) + "; using the default");
        return std::nullopt;
      default:
        if (!is_negative_duration || row.rules.has_min())
          return value;
        warn(row.key + ": cannot be negative; treated as 0s");
        return zero;
    }
  }

  // A setting is read again for each that inherits it.
  void warn(const std::string& text) {
    if (std::ranges::count(warnings, text) == 0)
      warnings.push_back(text);
  }

  const messages::Config& given;
  bool dev;
  std::vector<std::string>& warnings;
  std::string error{};
};

template <class Member>
void list_members(Member& member, const std::string& key,
                  std::map<std::string, setting_member>& to) {
  if constexpr (single_setting<Member>) {
    to[key.substr(1)] = &member;
  } else if constexpr (repeated_block<Member>) {
    if (!member.empty())
      list_members(*member.begin(), key + "[]", to);
  } else if constexpr (requires { member.second; }) {
    list_members(member.second, key, to);
  } else {
    member.for_each(
        [&](const char* name, auto& each) { list_members(each, key + "." + name, to); });
  }
}

}  // namespace

messages::result<void> load_settings(const messages::Config& given, bool dev, agent_settings& to,
                                     std::vector<std::string>& warnings) {
  setting_loader loader{given, dev, warnings};
  loader.load(to, given, "");
  if (loader.error.empty())
    return {};
  return messages::failure{messages::errc::bad_request, loader.error};
}

std::map<std::string, setting_member> setting_members(agent_settings& settings) {
  std::map<std::string, setting_member> members;
  list_members(settings, "", members);
  return members;
}

}  // namespace troupe::agent
