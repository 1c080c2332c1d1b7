#include "gateway/cli/output_format.hpp"

#include "gateway/cli/response_check.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway::cli {

namespace json = boost::json;

namespace {

// No deeper than the parser lets a value be.
void write(const json::value& value, messages::json_writer& out) {
  switch (value.kind()) {
    case json::kind::null:
      out.null();
      break;
    case json::kind::bool_:
      out.boolean(value.get_bool());
      break;
    case json::kind::int64:
      out.number(value.get_int64());
      break;
    case json::kind::uint64:
      out.number(value.get_uint64());
      break;
    case json::kind::double_:
      out.number(value.get_double());
      break;
    case json::kind::string:
      out.text(std::string_view(value.get_string()));
      break;
    case json::kind::array:
      out.begin_array();
      for (const auto& each : value.get_array())
        write(each, out);
      out.end_array();
      break;
    case json::kind::object:
      out.begin_object();
      for (const auto& [name, each] : value.get_object()) {
        out.key(std::string_view(name));
        write(each, out);
      }
      out.end_object();
      break;
  }
}

}  // namespace

void show_json(const json::value& what, const terminal& with) {
  std::string text;
  messages::json_writer out(text, true);
  write(what, out);
  with.out(text + "\n");
}

void show_json(std::string_view answer, const terminal& with) {
  if (const auto parsed = parse_json(answer))
    show_json(*parsed, with);
  else
    with.out(std::string(answer) + "\n");
}

}  // namespace troupe::gateway::cli
