// ACL objects as text.
#pragma once

#include <string>

#include <boost/json.hpp>

namespace troupe::gateway::cli {

// The hash and the Raft indexes are shown if the row has a CreateIndex.
using show_row = std::string (*)(const boost::json::object& row);
std::string show_token(const boost::json::object& token);
std::string show_policy(const boost::json::object& policy);
std::string show_role(const boost::json::object& role);
std::string show_auth_method(const boost::json::object& method);
std::string show_binding_rule(const boost::json::object& rule);
std::string show_listed_token(const boost::json::object& token);
std::string show_listed_policy(const boost::json::object& policy);
std::string show_listed_role(const boost::json::object& role);
std::string show_listed_auth_method(const boost::json::object& method);
std::string show_listed_binding_rule(const boost::json::object& rule);
// A response to ?expanded: the token with the rules of everything that it links to.
std::string show_expanded_token(const boost::json::object& token);
// One line for each doubtful part of a policy's rules; empty for other objects.
std::string show_rule_warnings(const boost::json::object& row);

}  // namespace troupe::gateway::cli
