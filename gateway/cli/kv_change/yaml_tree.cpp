// By libyaml's events, so that depth is bounded before a document is read whole.
#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include <fmt/core.h>
#include <yaml.h>

#include "gateway/cli/kv_change/config_tree.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/limits/kv_history.hpp"
#include "messages/text/base64.hpp"

namespace troupe::gateway::cli {

namespace {

// NOLINTBEGIN(cppcoreguidelines-pro-type-union-access): libyaml's events are unions
class yaml_reader {
 public:
  using node_result = messages::result<config_node::pointer>;

  explicit yaml_reader(const std::string& text) {
    messages::ensure(yaml_parser_initialize(&parser_) != 0);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()),
                                 text.size());
  }
  ~yaml_reader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  yaml_reader(const yaml_reader&) = delete;
  yaml_reader& operator=(const yaml_reader&) = delete;

  node_result read_stream() {
    config_node::pointer root;
    while (event_.type != YAML_STREAM_END_EVENT) {
      if (auto read = advance(); !read)
        return read.error();
      if (event_.type == YAML_STREAM_START_EVENT || event_.type == YAML_STREAM_END_EVENT ||
          event_.type == YAML_DOCUMENT_START_EVENT || event_.type == YAML_DOCUMENT_END_EVENT ||
          (event_.type == YAML_SCALAR_EVENT && event_.data.scalar.length == 0))
        continue;
      if (root)
        return error(
            "a second document begins; apply one at a time, or store the whole file in one key "
            "with -key");
      auto node = read_node(0);
      if (!node)
        return node;
      root = *std::move(node);
    }
    return root ? root : std::make_shared<const config_node>(config_node{config_node::kind::map});
  }

 private:
  static std::string_view text_of(const yaml_char_t* text) {
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
  }

  messages::failure error(std::string_view why) const {
    return {messages::errc::bad_request,
            fmt::format("line {}: {}", event_.start_mark.line + 1, why)};
  }

  messages::result<void> advance() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) != 0)
      return {};
    const auto place = parser_.error == YAML_READER_ERROR
                           ? fmt::format("byte {}", parser_.problem_offset + 1)
                           : fmt::format("line {}", parser_.problem_mark.line + 1);
    return messages::failure{
        messages::errc::bad_request,
        fmt::format("{}: {}{}{}", place,
                    parser_.problem == nullptr ? "out of memory" : parser_.problem,
                    parser_.context == nullptr ? "" : " ",
                    parser_.context == nullptr ? "" : parser_.context)};
  }

  // A tag such as !vault stands for a value that only another program can make.
  messages::result<void> check_tag(std::string_view tag) const {
    constexpr std::string_view standard[] = {"str", "int", "float",  "bool",     "null",
                                             "map", "seq", "binary", "timestamp"};
    constexpr std::string_view standard_prefix = "tag:yaml.org,2002:";
    if (tag.empty() || tag == "!" ||
        (tag.starts_with(standard_prefix) &&
         std::ranges::count(standard, tag.substr(standard_prefix.size())) > 0))
      return {};
    return error("a value has a tag that is not supported; quote it if it begins with !");
  }

  // It begins at the current event, and ends at the node's last.
  node_result read_node(std::size_t depth) {
    if (event_.type == YAML_ALIAS_EVENT) {
      const auto found = anchors_.find(std::string(text_of(event_.data.alias.anchor)));
      return found == anchors_.end()
                 ? node_result(error("an alias has no anchor; quote a value that begins with *"))
                 : found->second;
    }
    if (depth >= config_depth_max)
      return error(fmt::format("nested more than {} levels deep", config_depth_max));
    // The events of maps and lists begin with the same two members.
    const std::string anchor(text_of(event_.data.scalar.anchor));
    const std::string tag(text_of(event_.data.scalar.tag));
    config_node node{.line = event_.start_mark.line + 1};
    auto read = check_tag(tag);
    if (read && event_.type == YAML_SCALAR_EVENT)
      read = read_scalar(tag, node);
    else if (read)
      read =
          event_.type == YAML_SEQUENCE_START_EVENT ? read_list(depth, node) : read_map(depth, node);
    if (!read)
      return read.error();
    for (const auto& [name, member] : node.members)
      node.height = std::max(node.height, member->height + 1);
    if (node.height > config_depth_max)  // by aliases
      return error(fmt::format("nested more than {} levels deep", config_depth_max));
    auto made = std::make_shared<const config_node>(std::move(node));
    if (!anchor.empty())
      anchors_[anchor] = made;
    return made;
  }

  messages::result<void> read_scalar(const std::string& tag, config_node& node) const {
    node.text.assign(reinterpret_cast<const char*>(event_.data.scalar.value),
                     event_.data.scalar.length);
    constexpr std::string_view nulls[] = {"~", "null", "Null", "NULL"};
    node.is_null = tag.ends_with(":null") ||
                   (tag.empty() && event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
                    std::ranges::count(nulls, node.text) > 0);
    if (!tag.ends_with(":binary"))
      return {};
    std::erase(node.text, ' ');
    auto bytes = messages::decode_base64(node.text);
    if (!bytes)
      return error(bytes.error().detail);
    node.text = *std::move(bytes);
    return {};
  }

  // Null: the enclosing map or list has ended.
  node_result read_next(std::size_t depth) {
    if (auto read = advance(); !read)
      return read.error();
    if (event_.type == YAML_SEQUENCE_END_EVENT || event_.type == YAML_MAPPING_END_EVENT)
      return config_node::pointer();
    return read_node(depth + 1);
  }

  messages::result<void> read_list(std::size_t depth, config_node& node) {
    node.is = config_node::kind::list;
    for (;;) {
      auto item = read_next(depth);
      if (!item || !*item)
        return item ? messages::result<void>() : item.error();
      node.members.emplace_back(std::to_string(node.members.size()), *std::move(item));
    }
  }

  messages::result<void> read_map(std::size_t depth, config_node& node) {
    node.is = config_node::kind::map;
    std::set<std::string> names;
    std::vector<config_node::pointer> merged;
    for (;;) {
      const auto key = read_next(depth);
      if (!key || !*key)
        return key ? merge(merged, names, node) : key.error();
      if ((*key)->is != config_node::kind::scalar)
        return error("a key is a map or a list; quote a value that begins with { or [");
      const auto& name = (*key)->text;
      const bool merges = name == "<<" && event_.type == YAML_SCALAR_EVENT &&
                          event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
      if (!merges && !names.insert(name).second)
        return error("the key " + messages::go_quote(name) + " is given twice");
      auto value = read_next(depth);
      if (!value)
        return value.error();
      (merges ? merged.emplace_back() : node.members.emplace_back(name, nullptr).second) =
          *std::move(value);
    }
  }

  // A map's own keys win, and then those of the earlier source.
  messages::result<void> merge(const std::vector<config_node::pointer>& sources,
                               std::set<std::string>& names, config_node& node) {
    std::vector<const config_node*> maps;
    for (const auto& source : sources) {
      if (source->is != config_node::kind::list)
        maps.push_back(source.get());
      else
        for (const auto& [position, each] : source->members)
          maps.push_back(each.get());
    }
    for (const auto* map : maps) {
      if (map->is != config_node::kind::map)
        return error("<< must name a map, or a list of maps");
      merged_keys_ += 1 + map->members.size();
      if (merged_keys_ > 10 * messages::limits::kv_change_keys_max)
        return error("too many keys are merged with <<");
      for (const auto& member : map->members) {
        if (names.insert(member.first).second)
          node.members.push_back(member);
      }
    }
    return {};
  }

  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::map<std::string, config_node::pointer> anchors_;
  std::size_t merged_keys_ = 0;
};
// NOLINTEND(cppcoreguidelines-pro-type-union-access)

}  // namespace

messages::result<config_node::pointer> parse_yaml_tree(const std::string& text) {
  return yaml_reader(text).read_stream();
}

}  // namespace troupe::gateway::cli
