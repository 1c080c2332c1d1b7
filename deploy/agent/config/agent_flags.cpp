#include "deploy/agent/config/agent_flags.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <re2/re2.h>

#include "deploy/agent/cloud_join/cloud_entry.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/setting_table.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/go_compat/go_flags.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/value.hpp"

namespace troupe::agent {

namespace {

using messages::go_flags;
using messages::result;
namespace hcl = messages::hcl;

enum class takes { boolean, integer, text, list, map };

takes flag_type(const setting_row& row) {
  if (row.field().is_repeated())
    return row.field().is_map() ? takes::map : takes::list;
  const auto sample = row.parse("0");
  if (row.is_duration() || std::holds_alternative<std::string>(sample))
    return takes::text;
  return std::holds_alternative<bool>(sample) ? takes::boolean : takes::integer;
}

std::string without_markdown(std::string text) {
  static const RE2 markup(R"(`|\[([^\]]*)\]\([^)]*\))");
  RE2::GlobalReplace(&text, markup, R"(\1)");
  return text;
}

std::string flag_help(const setting_row& row, const std::string& name) {
  const auto& current = row.rules.has_alias_of() ? setting_named(row.rules.alias_of()) : row;
  if (const auto preferred = words_of(current.rules.flag()).front(); name != preferred)
    return "Deprecated: use -" + preferred + ".";
  if (row.rules.effect() != messages::Setting::USED)
    return "Accepted for compatibility; has no effect.";
  return without_markdown(row.rules.about()) + (row.field().is_map() ? " As key:value." : "") +
         (row.field().is_repeated() ? " Can be repeated." : "");
}

// For help. The flags' own variables start unset, so that configuration files can set the values.
std::string flag_default(const setting_row& row) {
  const auto& fixed = row.rules.default_();
  if (const auto text = row.default_text(); !text.empty() || fixed.empty())
    return text == "required" ? "" : without_markdown(text);
  if (row.is_duration())
    return messages::to_go_duration(*messages::parse_go_duration(fixed));
  return fixed + (row.rules.has_dev_default() ? "; " + row.rules.dev_default() + " with -dev" : "");
}

// What one row was given.
struct slot {
  const setting_row* row = nullptr;
  std::optional<bool> boolean;
  std::optional<std::int64_t> integer;
  std::optional<std::string> text;
  std::vector<std::string> list;
  std::map<std::string, std::string> map;

  go_flags::target target(takes what) {
    switch (what) {
      case takes::boolean:
        return &boolean;
      case takes::integer:
        return &integer;
      case takes::text:
        return &text;
      case takes::list:
        return &list;
      case takes::map:
        return &map;
    }
    return &text;
  }

  // As a file would have said it; null if it was not given.
  hcl::value value(takes what) const;
};

hcl::value text_value(const std::string& text) {
  hcl::value out;
  out.is = hcl::kind::text;
  out.text = text;
  return out;
}

hcl::value slot::value(takes what) const {
  hcl::value out;
  if (what == takes::boolean && boolean) {
    out.is = hcl::kind::boolean;
    out.boolean = *boolean;
  } else if (what == takes::integer && integer) {
    out.is = hcl::kind::integer;
    out.integer = *integer;
  } else if (what == takes::text && text) {
    out = text_value(*text);
  } else if (what == takes::list && !list.empty()) {
    out.is = hcl::kind::list;
    for (const auto& each : list)
      out.items.push_back(text_value(each));
  } else if (what == takes::map && !map.empty()) {
    out.is = hcl::kind::object;
    for (const auto& [key, each] : map)
      out.members.push_back({key, text_value(each)});
  }
  return out;
}

// `key` may be block.key.
void put(hcl::value& object, std::string_view key, hcl::value what) {
  object.is = hcl::kind::object;
  const auto dot = key.find('.');
  const std::string name(key.substr(0, dot));
  hcl::member* member = nullptr;
  for (auto& each : object.members)
    member = each.name == name ? &each : member;
  if (member == nullptr)
    member = &object.members.emplace_back(hcl::member{name, {}});
  if (dot == std::string_view::npos)
    member->what = std::move(what);
  else
    put(member->what, key.substr(dot + 1), std::move(what));
}

struct reader {
  agent_flags out;
  std::deque<slot> slots;  // one a row; never moves
  go_flags flags;

  reader() {
    flags.map_separator(':');
    flags
        .add("config-dir", &out.config_paths,
             "Directory of .hcl and .json configuration files, loaded in alphabetical order. Can "
             "be repeated.")
        .add("config-file", &out.config_paths,
             "Configuration file in HCL or JSON. Can be repeated.")
        .add("config-format", &out.config_format,
             "Format of the configuration files: hcl or json. Default: by file extension.")
        .add("dev", &out.dev,
             "Run a single development server on 127.0.0.1, with the web UI and debug logging. It "
             "persists no state. Not for production.")
        .add(
            "drill", &out.drill,
            "Serve a temporary copy of this snapshot or data directory on 127.0.0.1:18500, with no "
            "contact to other agents or backups, regardless of the configuration.")
        .add("hcl", &out.hcl, "Configuration fragment in HCL. Can be repeated.")
        .variable("CONSUL_INTRO_TOKEN", "Intro token for auto_config.")
        .variable("DOCKER_HOST", "Docker daemon address for Docker checks.")
        .variable("HTTP_PROXY", "Proxy for outbound HTTP requests.")
        .variable("HTTPS_PROXY", "Proxy for outbound HTTPS requests.")
        .variable("NO_PROXY", "Hosts to contact without a proxy.")
        .variable("NOTIFY_SOCKET", "Socket for systemd readiness notifications.")
        .variable("TROUPE_VALIDATE_ONLY",
                  "If 1, check that the agent could start with these flags and files, and exit.");
    for (const auto& row : setting_table()) {
      if (!row.rules.has_flag())
        continue;
      slots.emplace_back().row = &row;
      for (const auto& name : words_of(row.rules.flag()))
        flags
            .add(name, slots.back().target(flag_type(row)),
                 flag_help(row, name) + " Config key: " + row.key + ".")
            .shown_default(flag_default(row));
    }
  }
  reader(const reader&) = delete;
  reader& operator=(const reader&) = delete;
};

}  // namespace

result<agent_flags> read_agent_flags(const std::vector<std::string>& args) {
  reader in;
  if (const auto parsed = in.flags.parse(args); !parsed)
    return parsed.error();
  if (!in.flags.rest().empty()) {
    // They may be the credentials.
    if (std::ranges::any_of(args, cloud_join::is_cloud_entry))
      return messages::failure{
          messages::errc::bad_request,
          "Unexpected extra arguments: put provider=... and its keys in quotes, as one argument"};
    std::string extra;
    for (const auto& word : in.flags.rest())
      extra += (extra.empty() ? "" : " ") + word;
    return messages::failure{messages::errc::bad_request,
                             "Unexpected extra arguments: [" + extra + "]"};
  }
  hcl::value given;
  given.is = hcl::kind::object;
  for (const auto& each : in.slots) {
    auto what = each.value(flag_type(*each.row));
    if (what.is != hcl::kind::null)
      put(given, each.row->key, std::move(what));
  }
  if (const auto filled = hcl::fill(given, in.out.given); !filled)
    return filled.error();
  return std::move(in.out);
}

void see_agent_flags(const std::function<void(const go_flags&)>& look) {
  look(reader().flags);
}

}  // namespace troupe::agent
