#include "deploy/agent/cloud_join/cloud_entry.hpp"

#include <algorithm>
#include <initializer_list>
#include <optional>

#include <fmt/format.h>
#include <re2/re2.h>

#include "actors/system/target_url.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "messages/filter/go_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/nearest_word.hpp"

namespace troupe::agent::cloud_join {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

constexpr std::string_view entry_blanks = " \t\r\n";
constexpr std::string_view word_ends = " \t\r\n=";

using word_list = std::initializer_list<std::string_view>;

bool is_one_of(std::string_view word, word_list words) {
  return std::ranges::find(words, word) != words.end();
}

// Empty for a provider that is not supported.
std::vector<std::string_view> keys_of(std::string_view provider) {
  if (provider == "aws")
    return {"provider",      "region",        "tag_key",           "tag_value",
            "addr_type",     "access_key_id", "secret_access_key", "service",
            "session_token", "ecs_cluster",   "ecs_family",        "endpoint"};
  if (provider == "gce")
    return {"provider",  "project_name", "zone_pattern",     "tag_value",
            "label_key", "label_value",  "credentials_file", "endpoint"};
  if (provider == "azure")
    return {"provider",          "tenant_id",   "client_id", "subscription_id",
            "secret_access_key", "tag_name",    "tag_value", "resource_group",
            "vm_scale_set",      "environment", "endpoint"};
  if (provider == "k8s")
    return {"provider",       "kubeconfig",   "namespace",          "label_selector",
            "field_selector", "host_network", "service_account_dir"};
  return {};
}

// A misplaced quote or blank turns part of a secret into a key, so only plain names are shown.
std::string shown_name(std::string_view name) {
  constexpr std::size_t name_bytes_max = 24;
  const bool is_plain =
      name.size() <= name_bytes_max &&
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_-8") == std::string::npos;
  const auto lower = messages::folded(name);
  const auto has_key = [&lower](std::string_view provider) {
    return std::ranges::count(keys_of(provider), lower) > 0;
  };
  const bool is_miscased = std::ranges::any_of(word_list{"aws", "azure", "gce", "k8s"}, has_key);
  return is_plain || is_miscased ? std::string(name) : "(hidden)";
}

void skip_blanks(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of(entry_blanks), rest.size()));
}

// A key or a value, and the blanks after it.
result<std::string> take_word(std::string_view& rest) {
  std::optional<std::string> word;
  std::size_t end = 1;
  if (rest.starts_with('"')) {
    while (end < rest.size() && rest[end] != '"')
      end += rest[end] == '\\' ? 2U : 1U;
    if (end >= rest.size())
      return failure{errc::bad_request, "unbalanced quotes"};
    word = messages::filter::go_unquote(rest.substr(0, ++end));
  } else {
    end = std::min(rest.find_first_of(word_ends), rest.size());
    word = rest.substr(0, end);
  }
  if (!word)
    return failure{errc::bad_request, "invalid escape sequence or line break in quotes"};
  if (end == 0)
    return failure{errc::bad_request, "missing value"};
  rest.remove_prefix(end);
  skip_blanks(rest);
  return *std::move(word);
}

result<cloud_entry> split_entry(std::string_view rest) {
  cloud_entry entry;
  std::string last = "the start";
  const auto wrong = [&last](std::string_view why) {
    return failure{errc::bad_request, fmt::format("cloud auto-join: after {}: {}", last, why)};
  };
  for (skip_blanks(rest); !rest.empty();) {
    if (rest.starts_with('='))
      return wrong("a value that is empty or contains '=' must be in double quotes");
    auto key = take_word(rest);
    if (!key)
      return wrong(key.error().detail);
    if (!rest.starts_with('='))
      return wrong("missing '='; a value that contains spaces must be in double quotes");
    rest.remove_prefix(1);
    skip_blanks(rest);
    last = shown_name(*key) + "=";
    auto value = take_word(rest);
    if (!value)
      return wrong(value.error().detail);
    if (entry.has(*key))
      return failure{errc::bad_request, "cloud auto-join: duplicate key " + shown_name(*key)};
    entry.pairs.emplace_back(*std::move(key), *std::move(value));
  }
  return entry;
}

// Like the other checks, it returns why the entry cannot work; empty if it can.
std::string missing_key(const cloud_entry& entry, word_list required) {
  const auto* found =
      std::ranges::find_if(required, [&entry](auto key) { return entry[key].empty(); });
  return found == required.end() ? "" : fmt::format("{} is required", *found);
}

std::string check_aws(const cloud_entry& entry, std::vector<std::string>& notes) {
  if (!entry.has("tag_value"))
    notes.emplace_back("tag_value is not set, so only a tag with an empty value matches");
  if (!is_one_of(entry["service"], {"", "ec2", "ecs"}))
    notes.emplace_back("service must be ec2 or ecs; using ec2");
  if (entry["service"] == "ecs" && !is_one_of(entry["addr_type"], {"", "private_v4"}))
    notes.emplace_back("addr_type must be private_v4 with service=ecs; using private_v4");
  else if (!is_one_of(entry["addr_type"], {"", "private_v4", "public_v4", "public_v6"}))
    notes.emplace_back("addr_type must be private_v4, public_v4 or public_v6; using private_v4");
  if (entry["service"] != "ecs" && (entry.has("ecs_cluster") || entry.has("ecs_family")))
    notes.emplace_back("ecs_cluster and ecs_family have no effect without service=ecs");
  if (!entry["session_token"].empty() &&
      !missing_key(entry, {"access_key_id", "secret_access_key"}).empty())
    notes.emplace_back("session_token has no effect without access_key_id and secret_access_key");
  if (entry["access_key_id"].empty() != entry["secret_access_key"].empty())
    notes.push_back(missing_key(entry, {"access_key_id", "secret_access_key"}) +
                    " too, here or in the agent's environment");
  const auto region = entry["region"];
  if (!RE2::FullMatch(region, "[a-z0-9-]*"))
    return "region must be a name such as us-east-1";
  if (!region.empty() && !RE2::FullMatch(region, "[a-z]+(-[a-z]+)+-[0-9]+"))
    notes.emplace_back("region should be a name such as us-east-1, without an availability zone");
  return missing_key(entry, {"tag_key"});
}

std::string check_gce(const cloud_entry& entry) {
  if (const RE2 zones(entry["zone_pattern"], RE2::Quiet); !zones.ok())
    return "zone_pattern is not an RE2 expression: " +
           zones.error().substr(0, zones.error().find(':'));
  if (!entry["label_key"].empty() || !entry["label_value"].empty())
    return missing_key(entry, {"label_key", "label_value"});
  return entry["tag_value"].empty() ? "tag_value, or label_key and label_value, is required" : "";
}

std::string check_azure(const cloud_entry& entry) {
  if (!is_one_of(messages::folded(entry["environment"]),
                 {"", "azurepubliccloud", "azurecloud", "azureusgovernmentcloud",
                  "azureusgovernment", "azurechinacloud"}))
    return "environment must be AzurePublicCloud, AzureUSGovernmentCloud or AzureChinaCloud";
  const bool by_tag = !entry["tag_name"].empty() || !entry["tag_value"].empty();
  const bool by_set = !entry["resource_group"].empty() || !entry["vm_scale_set"].empty();
  if (by_tag == by_set)
    return "set either tag_name and tag_value, or resource_group and vm_scale_set";
  return by_tag ? missing_key(entry, {"tag_name", "tag_value"})
                : missing_key(entry, {"resource_group", "vm_scale_set"});
}

std::string check_k8s(const cloud_entry& entry) {
  const bool is_false =
      is_one_of(entry["host_network"], {"", "0", "f", "F", "false", "False", "FALSE"});
  return is_false || uses_host_network(entry) ? "" : "host_network must be true or false";
}

std::string check_keys(const cloud_entry& entry, std::vector<std::string>& notes) {
  const auto provider = entry["provider"];
  const auto known = keys_of(provider);
  for (const auto& [key, value] : entry.pairs) {
    if (std::ranges::find(known, key) != known.end())
      continue;
    const auto meant = messages::nearest_word(messages::folded(key), known);
    notes.push_back(fmt::format("unknown key {} is ignored{}", shown_name(key),
                                meant.empty() ? "" : fmt::format(" (did you mean {}?)", meant)));
  }
  if (const auto endpoint = entry["endpoint"]; !endpoint.empty()) {
    const auto url = actors::parse_target_url(
        endpoint.find("://") == std::string::npos ? "https://" + endpoint : endpoint);
    if (!url || !url->user_info.empty() || url->target.find('?') != std::string::npos)
      return "endpoint must be an http or https URL without a user or a query";
  }
  if (provider == "aws")
    return check_aws(entry, notes);
  if (provider == "gce")
    return check_gce(entry);
  return provider == "azure" ? check_azure(entry) : check_k8s(entry);
}

}  // namespace

bool cloud_entry::has(std::string_view key) const {
  return std::ranges::any_of(pairs, [key](const auto& each) { return each.first == key; });
}

std::string cloud_entry::operator[](std::string_view key) const {
  const auto found =
      std::ranges::find_if(pairs, [key](const auto& each) { return each.first == key; });
  return found == pairs.end() ? std::string() : found->second;
}

bool is_cloud_entry(std::string_view text) {
  return !text.starts_with(asks_program) &&
         RE2::PartialMatch(std::string(text), R"(provider"?\s*=)");
}

result<cloud_entry> parse_cloud_entry(std::string_view text, std::vector<std::string>& warnings) {
  auto entry = split_entry(text);
  if (!entry)
    return entry;
  const auto name = (*entry)["provider"];
  const auto provider =
      "provider=" + (RE2::FullMatch(name, "[A-Za-z0-9]{1,12}") ? name : shown_name(name));
  if (keys_of((*entry)["provider"]).empty())
    return failure{errc::bad_request,
                   provider +
                       " is not supported: use aws, azure, gce or k8s, or name a program "
                       "that prints addresses: exec=PROGRAM"};
  std::vector<std::string> notes;
  if (auto why = check_keys(*entry, notes); !why.empty()) {
    notes.insert(notes.begin(), std::move(why));
    return failure{errc::bad_request, fmt::format("{}: {}", provider, fmt::join(notes, "; "))};
  }
  for (const auto& note : notes)
    warnings.push_back(fmt::format("{}: {}", provider, note));
  return entry;
}

std::string redacted_entry(std::string_view text) {
  if (!is_cloud_entry(text))
    return std::string(text);
  const auto entry = split_entry(text);
  if (!entry)
    return "hidden";
  const auto known = keys_of((*entry)["provider"]);
  std::vector<std::string> words;
  for (const auto& [key, value] : entry->pairs) {
    // As in Consul, that includes tag_key.
    const bool is_hidden = std::ranges::find(known, key) == known.end() ||
                           key.find("key") != std::string::npos ||
                           key.find("token") != std::string::npos;
    const bool needs_quotes =
        value.empty() || value.find_first_of(" \t\r\n=\"\\") != std::string::npos;
    const auto shown = needs_quotes ? messages::go_quote(value) : value;
    words.push_back(fmt::format("{}={}", shown_name(key), is_hidden ? "hidden" : shown));
  }
  return fmt::format("{}", fmt::join(words, " "));
}

bool uses_host_network(const cloud_entry& entry) {
  return is_one_of(entry["host_network"], {"1", "t", "T", "true", "True", "TRUE"});
}

}  // namespace troupe::agent::cloud_join
