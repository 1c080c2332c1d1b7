// Taking apart the JSON of an agent's answers, and what several commands share.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json.hpp>

#include "gateway/cli/command.hpp"
#include "messages/result.hpp"

namespace troupe::gateway::cli {

// For objects whose types response_check has checked, and for opaque ones such as a proxy's Config.
// An absent or null field is empty, 0 or false.
std::string text_at(const boost::json::object& object, std::string_view name);
// A whole number as text; "0" if it is absent.
std::string number_at(const boost::json::object& object, std::string_view name);
boost::json::object object_at(const boost::json::object& object, std::string_view name);
bool bool_at(const boost::json::object& object, std::string_view name);
// The elements of an array field that are objects, or strings.
std::vector<boost::json::object> objects_in(const boost::json::object& object,
                                            std::string_view name);
std::vector<std::string> strings_in(const boost::json::object& object, std::string_view name);
// "a=1,b=2", sorted by name.
std::string pairs_of(const boost::json::object& object);

// The same JSON, each value in a line of its own, as Go indents it. `by` stands for each level.
std::string indented_json(std::string_view json, std::string_view by);

// DATA of a command, byte for byte: the text, @file, or - for standard input.
messages::result<std::string> data_argument(const std::string& argument, const terminal& with);

// The same for text that a person wrote: UTF-8 without a byte order mark, also from UTF-16.
messages::result<std::string> text_argument(const std::string& argument, const terminal& with);

// Says "<doing what>: <why>" on standard error; the exit code.
int failed_request(const terminal& with, std::string_view doing, const messages::failure& why);

// Says "Error! <why>" there, as the commands of kv do; the exit code.
int wrong_usage(const terminal& with, const std::string& why);

}  // namespace troupe::gateway::cli
