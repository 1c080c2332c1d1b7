// An input is HCL or JSON. It is read as a configuration, as configuration entries and as ACL
// rules.
#include "tests/fuzz/fuzz_input.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "messages/acl/rules.hpp"
#include "messages/config_entry/config_entry.pb.h"
#include "messages/config_entry/discovery_chain.pb.h"
#include "messages/ensure.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/hcl/fill.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/hcl/value.hpp"
#include "messages/limits.hpp"
#include "messages/result.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace acl = messages::acl;
namespace hcl = messages::hcl;
using messages::ensure;
using messages::errc;

void check_hcl_failure(const messages::failure& why, errc expected) {
  ensure(why.code == expected && !why.detail.empty());
}

// The depth bound protects the stack of everything that walks the tree. A block takes two levels:
// a list and an object.
void check_hcl_tree(const hcl::value& tree, std::size_t lines, std::size_t depth) {
  ensure(depth <= 2 * (messages::limits::json_depth_max + 1));
  ensure(tree.where.line >= 1 && tree.where.line <= lines && tree.where.column >= 1);
  ensure(tree.items.empty() || tree.is == hcl::kind::list);
  ensure(tree.members.empty() || tree.is == hcl::kind::object);
  for (const auto& item : tree.items)
    check_hcl_tree(item, lines, depth + 1);
  std::set<std::string_view> names;
  for (const auto& member : tree.members) {
    ensure(names.insert(member.name).second);
    check_hcl_tree(member.what, lines, depth + 1);
  }
}

void check_hcl_fill(const hcl::value& tree, google::protobuf::Message&& message) {
  if (const auto filled = hcl::fill_weakly(tree, message); !filled)
    check_hcl_failure(filled.error(), errc::bad_request);
}

void check_hcl_configuration(std::string_view text) {
  const auto tree = hcl::parse_hcl(text);
  if (!tree)
    return check_hcl_failure(tree.error(), errc::bad_request);
  ensure(tree->is == hcl::kind::object);
  check_hcl_tree(*tree, 1 + std::count(text.begin(), text.end(), '\n'), 0);
  check_hcl_fill(*tree, messages::ServiceResolver{});
  check_hcl_fill(*tree, messages::ExportedServices{});
  check_hcl_fill(*tree, messages::ChainOverrides{});
  const auto config = hcl::parse_config_text("input", text, false);
  if (config)
    ensure(!config->has_service() && !config->has_check());
  else
    ensure(config.error().detail.starts_with("failed to parse input: "));
}

bool same_acl_rules(const std::vector<acl::rule>& left, const std::vector<acl::rule>& right) {
  return std::equal(left.begin(), left.end(), right.begin(), right.end(),
                    [](const acl::rule& a, const acl::rule& b) {
                      return a.of == b.of && a.name == b.name && a.for_prefix == b.for_prefix &&
                             a.allowed == b.allowed;
                    });
}

void check_acl_rules(std::string_view text) {
  const auto strict = acl::parse_rules(text);
  const auto stored = acl::parse_stored_rules(text);
  if (!strict)
    return check_hcl_failure(strict.error(), errc::failed);
  // A policy must grant the same after it is stored.
  ensure(same_acl_rules(*strict, stored.rules));
  for (const auto& rule : *strict) {
    ensure(acl::has_names(rule.of) || (rule.name.empty() && !rule.for_prefix));
    // Operators copy a printed rule into a policy.
    const auto reparsed = acl::parse_rules(acl::to_text(rule));
    ensure(reparsed && same_acl_rules(*reparsed, {rule}));
  }
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  check_hcl_configuration(bytes);
  check_acl_rules(bytes);
}

}  // namespace troupe::tests::fuzz
