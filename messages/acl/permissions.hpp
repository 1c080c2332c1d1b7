// What all policies of a token allow together. Of rules that name the same thing the strictest one
// counts; a name goes before a prefix, a longer prefix before a shorter one.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/acl/rules.hpp"

namespace troupe::messages::acl {

struct policy_rules {
  std::string policy;  // its name, or what stands for one
  std::vector<rule> rules;
};

class permissions {
 public:
  // Nothing, or everything but `acl`, where no rule speaks.
  explicit permissions(bool allowed_otherwise = false) : allowed_otherwise_(allowed_otherwise) {}
  // Everything: what a node does of its own accord.
  static permissions all();

  void add(const policy_rules& more);

  bool allow(resource of, std::string_view name, access wanted) const;
  // Whether all that begins so may be.
  bool allow_under(resource of, std::string_view prefix, access wanted) const;
  // Whether there is any name for which it is allowed.
  bool allow_any(resource of, access wanted) const;
  // Like allow() and allow_under(), without what is merely tolerated, and without reporting. For
  // the first of several alternatives.
  bool may(resource of, std::string_view name, access wanted) const;
  bool may_under(resource of, std::string_view prefix, access wanted) const;

  // Which rule decides, and whose it is. Null: none does.
  struct reason {
    const std::string* policy = nullptr;
    access allowed = access::deny;
    std::string_view name;  // of the rule
    bool for_prefix = false;
    resource of = resource::acl;  // of the rule: mesh and peering fall back to operator
  };
  reason why(resource of, std::string_view name) const;

  // From now on all is allowed, and what would not have been is told to it. But for `acl`: else
  // anybody could read or make a token that is good later.
  using observer = std::function<void(resource of, std::string_view name, access wanted)>;
  void only_tell(observer whom) { told_ = std::move(whom); }
  // Whatever `other` allows is allowed too; neither's deny rules restrict the other.
  void unite(std::shared_ptr<const permissions> other) { united_ = std::move(other); }
  // Like only_tell(), but only within `bounds`.
  void tolerate(std::shared_ptr<const permissions> bounds, observer whom) {
    tolerated_ = std::move(bounds);
    told_ = std::move(whom);
  }

 private:
  struct judgement {
    access allowed = access::deny;
    std::string policy;
  };
  using judgements = std::map<std::string, judgement, std::less<>>;
  struct of_resource {
    judgements names;
    judgements prefixes;
    std::vector<std::size_t> prefix_lengths;  // those that there are, longest first
  };

  resource deciding(resource of) const;
  bool passes(resource of, std::string_view name, access wanted) const;
  const judgement* find(resource of, std::string_view name) const;
  const judgement* find_prefix(const of_resource& rules, std::string_view name) const;
  bool is_enough(const judgement* found, resource of, access wanted) const;

  std::array<of_resource, resource_count> rules_;
  bool allowed_otherwise_;
  bool everything_ = false;
  observer told_;
  std::shared_ptr<const permissions> united_;
  std::shared_ptr<const permissions> tolerated_;
};

}  // namespace troupe::messages::acl
