// By Boost.JSON's events, which have the text of a number.
#include <algorithm>
#include <set>

#include <boost/json/basic_parser_impl.hpp>
#include <fmt/core.h>

#include "gateway/cli/kv_change/config_tree.hpp"
#include "messages/go_compat/go_quote.hpp"

namespace troupe::gateway::cli {

namespace {

struct json_tree_handler {
  using text = boost::json::string_view;
  using error = boost::json::error_code;

  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;

  struct open_node {
    config_node node;
    std::set<std::string> names = {};
    std::string next_name = {};
  };
  std::vector<open_node> open;
  std::string parts;  // of the current key or scalar
  std::string problem;
  config_node::pointer root;

  bool add_part(text part) {
    parts.append(part.data(), part.size());
    return true;
  }
  bool add(config_node node) {
    auto made = std::make_shared<const config_node>(std::move(node));
    if (open.empty()) {
      root = std::move(made);
      return true;
    }
    auto& [parent, names, name] = open.back();
    parent.members.emplace_back(
        parent.is == config_node::kind::list ? std::to_string(parent.members.size()) : name,
        std::move(made));
    return true;
  }
  bool add_scalar(text last) { return add_part(last) && add({.text = std::exchange(parts, {})}); }
  bool begin(config_node::kind is) {
    open.push_back({{is}});
    return true;
  }
  bool end() {
    auto node = std::move(open.back().node);
    open.pop_back();
    return add(std::move(node));
  }

  bool on_key(text last, std::size_t /*size*/, error& why) {
    add_part(last);
    auto& map = open.back();
    map.next_name = std::exchange(parts, {});
    if (map.names.insert(map.next_name).second)
      return true;
    problem = "the key " + messages::go_quote(map.next_name) + " is given twice";
    why = boost::json::error::syntax;
    return false;
  }

  static bool on_document_begin(error& /*why*/) { return true; }
  static bool on_document_end(error& /*why*/) { return true; }
  static bool on_comment_part(text /*part*/, error& /*why*/) { return true; }
  static bool on_comment(text /*last*/, error& /*why*/) { return true; }
  bool on_object_begin(error& /*why*/) { return begin(config_node::kind::map); }
  bool on_object_end(std::size_t /*size*/, error& /*why*/) { return end(); }
  bool on_array_begin(error& /*why*/) { return begin(config_node::kind::list); }
  bool on_array_end(std::size_t /*size*/, error& /*why*/) { return end(); }
  bool on_key_part(text part, std::size_t /*size*/, error& /*why*/) { return add_part(part); }
  bool on_string_part(text part, std::size_t /*size*/, error& /*why*/) { return add_part(part); }
  bool on_string(text last, std::size_t /*size*/, error& /*why*/) { return add_scalar(last); }
  bool on_number_part(text part, error& /*why*/) { return add_part(part); }
  bool on_int64(std::int64_t /*number*/, text last, error& /*why*/) { return add_scalar(last); }
  bool on_uint64(std::uint64_t /*number*/, text last, error& /*why*/) { return add_scalar(last); }
  bool on_double(double /*number*/, text last, error& /*why*/) { return add_scalar(last); }
  bool on_bool(bool is_true, error& /*why*/) { return add_scalar(is_true ? "true" : "false"); }
  bool on_null(error& /*why*/) { return add_scalar(""); }
};

}  // namespace

messages::result<config_node::pointer> parse_json_tree(const std::string& text) {
  if (text.find_first_not_of(" \t\r\n") == std::string::npos)
    return std::make_shared<const config_node>(config_node{config_node::kind::map});
  boost::json::parse_options options;
  options.max_depth = config_depth_max;
  options.allow_comments = true;
  options.allow_trailing_commas = true;
  boost::json::basic_parser<json_tree_handler> parser(options);
  boost::json::error_code malformed;
  const auto used = parser.write_some(false, text.data(), text.size(), malformed);
  if (!malformed && used == text.size())
    return parser.handler().root;
  auto why = parser.handler().problem;
  if (why.empty())
    why = malformed ? malformed.message() : "extra data";
  return messages::failure{
      messages::errc::bad_request,
      fmt::format("line {}: {}", 1 + std::ranges::count(text.substr(0, used), '\n'), why)};
}

}  // namespace troupe::gateway::cli
