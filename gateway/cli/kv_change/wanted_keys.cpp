#include "gateway/cli/kv_change/wanted_keys.hpp"

#include <algorithm>
#include <filesystem>
#include <vector>

#include <fmt/core.h>

#include "actors/system/text_file.hpp"
#include "gateway/cli/commands/kv_import.hpp"
#include "gateway/cli/kv_change/config_tree.hpp"
#include "gateway/cli/kv_change/diff_text.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits/kv_history.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

messages::failure bad_input(std::string why) {
  return {messages::errc::bad_request, std::move(why)};
}

// It stops at the limits of one change, which also bounds what aliases and links expand to.
class key_collector {
 public:
  key_collector(messages::KvApply& change, input_shape& shape) : change_(&change), shape_(&shape) {}

  const std::string& prefix() const { return change_->scope().name(); }

  // `folder` is empty or has its final slash.
  messages::result<void> add_members(const config_node& node, const std::string& folder,
                                     bool is_in_list) {
    if (auto counted = count_folder(folder); !counted)
      return counted;
    for (const auto& [name, member] : node.members) {
      const auto line = member->line == 0 ? "" : fmt::format("line {}: ", member->line);
      if (!is_usable_name(name))
        return bad_input(fmt::format("{}the name {} under {} has an empty part, . or ..", line,
                                     messages::go_quote(name), messages::go_quote(folder)));
      const auto key = folder + name;
      note_inexpressible(line, name, key, *member);
      if (!is_in_list)
        note_shape(key, member->is);
      auto added = member->is == config_node::kind::scalar
                       ? add(key, member->is_null ? std::string() : member->text)
                       : add_members(*member, key + "/",
                                     is_in_list || member->is == config_node::kind::list);
      if (!added)
        return added;
    }
    return {};
  }

  messages::result<void> add_export(const std::vector<messages::KvEntry>& entries,
                                    const std::string& exported_from) {
    for (const auto& each : entries) {
      if (!each.key().starts_with(exported_from))
        return bad_input(fmt::format(
            "the exported key {} is not under {}; to move it, name its prefix with -from-prefix",
            messages::go_quote(each.key()), messages::go_quote(exported_from)));
      if (auto added =
              add(change_->scope().name() + each.key().substr(exported_from.size()), each.value());
          !added)
        return added;
      auto& entry = *change_->mutable_entries()->rbegin();
      entry.set_flags(each.flags());
      entry.set_expires_at(each.expires_at());
    }
    return {};
  }

  // `root` and `folder` are canonical.
  messages::result<void> add_folder(const std::filesystem::path& root,
                                    const std::filesystem::path& folder, const std::string& key,
                                    std::size_t depth) {
    if (depth > config_depth_max)
      return bad_input(folder.string() + " is nested too deeply, or a link leads back to it");
    std::error_code error;
    std::vector<std::filesystem::path> all;
    for (std::filesystem::directory_iterator next(folder, error), end; !error && next != end;
         next.increment(error))
      all.push_back(next->path());
    if (error)
      return bad_input(folder.string() + ": " + error.message());
    std::ranges::sort(all);
    auto added = count_folder(key);
    for (const auto& each : all)
      added = added ? add_file(root, each, key, depth) : added;
    return added;
  }

 private:
  static bool is_usable_name(const std::string& name) {
    const auto whole = "/" + name + "/";
    return std::ranges::none_of(std::array{"//", "/./", "/../"}, [&](const char* part) {
      return whole.find(part) != std::string::npos;
    });
  }

  void note_shape(const std::string& key, config_node::kind is) {
    if (is == config_node::kind::scalar)
      shape_->values.insert(key);
    else
      (is == config_node::kind::list ? shape_->lists : shape_->maps).insert(key);
    // A name with a slash implies the maps above it.
    for (auto end = key.rfind('/'); end != std::string::npos && end > prefix().size();
         end = key.rfind('/', end - 1)) {
      if (!shape_->maps.insert(key.substr(0, end)).second)
        break;
    }
  }

  void note_inexpressible(const std::string& line, const std::string& name, const std::string& key,
                          const config_node& node) {
    constexpr std::size_t sorted_items_max = 10;
    const auto note = [&](std::string_view what) {
      shape_->inexpressible.push_back(fmt::format("{}{} {}", line, printable_key(key), what));
    };
    const bool is_list = node.is == config_node::kind::list;
    if (name.find('/') != std::string::npos)
      note("has a slash in the name " + messages::go_quote(name) +
           ", which readers take as nesting");
    if (node.is != config_node::kind::scalar && node.members.empty())
      note(fmt::format("is an empty {}, which has no key: readers take it as unset",
                       is_list ? "list" : "map"));
    if (node.is == config_node::kind::scalar && (node.is_null || node.text.empty()))
      shape_->empty_values.push_back(key);
    if (is_list && node.members.size() > sorted_items_max)
      note(fmt::format("has {} items: readers that sort keys as text put 10 before 2",
                       node.members.size()));
  }

  messages::result<void> add_file(const std::filesystem::path& root,
                                  const std::filesystem::path& path, const std::string& folder_key,
                                  std::size_t depth) {
    const auto name = path.filename().string();
    if (name.starts_with('.') || name.ends_with('~'))
      return {};
    std::error_code error;
    const auto target = std::filesystem::canonical(path, error);
    if (error)
      return bad_input(path.string() + ": " + error.message());
    // A link in a repository must not publish a file of the host that applies it.
    if (std::mismatch(root.begin(), root.end(), target.begin(), target.end()).first != root.end())
      return bad_input(path.string() + " is a link that leads out of the folder");
    const bool is_folder = std::filesystem::is_directory(target, error);
    note_shape(folder_key + name, is_folder ? config_node::kind::map : config_node::kind::scalar);
    if (is_folder)
      return add_folder(root, target, folder_key + name + "/", depth + 1);
    if (!std::filesystem::is_regular_file(target, error))
      return bad_input(path.string() + " is neither a file nor a folder");
    const auto bytes =
        actors::read_file(target, {.bytes_max = messages::limits::kv_apply_bytes_max});
    return bytes ? add(folder_key + name, *bytes) : bytes.error();
  }

  messages::result<void> count_folder(const std::string& key) {
    folder_bytes_ += key.size();
    if (++folders_ <= 4 * messages::limits::kv_change_keys_max &&
        folder_bytes_ <= 16 * messages::limits::kv_apply_bytes_max)
      return {};
    return bad_input("it has too many maps, lists or folders");
  }

  messages::result<void> add(const std::string& key, const std::string& value) {
    namespace limits = messages::limits;
    bytes_ += key.size() + value.size();
    if (bytes_ > limits::kv_apply_bytes_max ||
        std::cmp_greater_equal(change_->entries_size(), limits::kv_change_keys_max))
      return bad_input(
          fmt::format("one change can have {} keys and {} bytes of keys and values; apply one "
                      "subfolder at a time",
                      limits::kv_change_keys_max, limits::kv_apply_bytes_max));
    auto& entry = *change_->add_entries();
    entry.set_key(key);
    entry.set_value(value);
    return {};
  }

  messages::KvApply* change_;
  input_shape* shape_;
  std::size_t bytes_ = 0;
  std::size_t folders_ = 0;
  std::size_t folder_bytes_ = 0;
};

// A file named .env has one too.
std::string extension_of(const std::string& path) {
  const auto name = messages::folded(std::filesystem::path(path).filename().string());
  if (name.starts_with(".env."))
    return ".env";
  return name.substr(std::min(name.rfind('.'), name.size()));
}

bool is_parsed_format(const std::string& extension) {
  return extension == ".json" || extension == ".yaml" || extension == ".yml";
}

// Some of their files are valid YAML with another meaning. Other extensions are left to the parser,
// since temporary and rendered files have any.
bool is_other_format(const std::string& extension) {
  constexpr std::string_view others[] = {".env", ".hcl", ".ini", ".properties", ".toml", ".xml"};
  return std::ranges::count(others, extension) > 0;
}

bool is_json_input(const std::string& extension, const std::string& text) {
  if (is_parsed_format(extension))
    return extension == ".json";
  const auto first = text.find_first_not_of(" \t\r\n");
  return first != std::string::npos && (text[first] == '{' || text[first] == '[');
}

constexpr const char* not_an_export = "-from-prefix applies only to the output of `kv export`";
constexpr const char* use_one_key =
    "only YAML and JSON become a key for each value. To store the whole file in one key, give "
    "-key=KEY in place of -prefix";

messages::result<void> add_document(const std::string& extension, const std::string& text,
                                    const std::optional<std::string>& exported_from,
                                    const terminal& with, key_collector keys) {
  const auto& prefix = keys.prefix();
  const auto hint = is_parsed_format(extension) ? "" : std::string("; ") + use_one_key;
  const bool is_json = is_json_input(extension, text);
  const auto root = is_json ? parse_json_tree(text) : parse_yaml_tree(text);
  if (!root)
    return bad_input(root.error().detail + hint);
  if (is_json && (*root)->is == config_node::kind::list) {
    const auto entries = parse_exported_entries(text, with);
    return entries ? keys.add_export(*entries, exported_from.value_or(prefix)) : entries.error();
  }
  if (exported_from)
    return bad_input(not_an_export);
  if ((*root)->is != config_node::kind::map)
    return bad_input("it must be a map of names and values, such as `port: 80`" + hint);
  return keys.add_members(**root, prefix, false);
}

}  // namespace

messages::result<input_shape> read_wanted_keys(const std::string& path,
                                               const std::optional<std::string>& exported_from,
                                               const terminal& with, messages::KvApply& change) {
  input_shape shape;
  key_collector keys(change, shape);
  if (std::error_code error; path != "-" && std::filesystem::is_directory(path, error)) {
    const auto root = std::filesystem::canonical(path, error);
    if (error || exported_from)
      return bad_input(error ? path + ": " + error.message() : not_an_export);
    if (const auto added = keys.add_folder(root, root, keys.prefix(), 0); !added)
      return added.error();
    return shape;
  }
  const auto extension = extension_of(path);
  if (is_other_format(extension))
    return bad_input(path + ": " + use_one_key);
  // Comments, indentation and Base64 make a file larger than its keys.
  constexpr auto input_bytes_max = 4 * messages::limits::kv_apply_bytes_max;
  const std::string name = path == "-" ? "standard input" : path;
  const auto text = path == "-" ? actors::decode_text(name, with.read_input())
                                : actors::read_text_file(path, {.bytes_max = input_bytes_max});
  if (!text)
    return text.error();
  if (text->size() > input_bytes_max)
    return bad_input(fmt::format("{} is larger than {} bytes", name, input_bytes_max));
  if (const auto added = add_document(extension, *text, exported_from, with, keys); !added)
    return bad_input(name + ": " + added.error().detail);
  return shape;
}

messages::result<input_shape> read_whole_file(const std::string& path, const terminal& with,
                                              messages::KvApply& change) {
  auto bytes = path == "-"
                   ? with.read_input()
                   : actors::read_file(path, {.bytes_max = messages::limits::kv_apply_bytes_max});
  if (!bytes)
    return bytes.error();
  auto& entry = *change.add_entries();
  entry.set_key(change.scope().name());
  entry.set_value(*std::move(bytes));
  return input_shape();
}

}  // namespace troupe::gateway::cli
