// ACL objects as text.
#pragma once

#include <string>

#include <boost/json.hpp>

namespace troupe::gateway::cli {

using show_row = std::string (*)(const boost::json::object& row);
std::string show_token(const boost::json::object& token);
std::string show_policy(const boost::json::object& policy);
std::string show_role(const boost::json::object& role);
std::string show_plain(const boost::json::object& row);
// A response to ?expanded: the token with the rules of everything that it links to.
std::string show_expanded_token(const boost::json::object& token);
// The hash and the Raft indexes.
std::string show_acl_meta(const boost::json::object& row);
// One line for each doubtful part of a policy's rules; empty for other objects.
std::string show_rule_warnings(const boost::json::object& row);

}  // namespace troupe::gateway::cli
