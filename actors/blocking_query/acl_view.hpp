// One run of a query under its caller's permissions. A query that selects, folds, limits or counts
// rows takes it and drops unreadable rows first, so that no part of the response depends on them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/blocking_query/import_access.hpp"
#include "actors/blocking_query/visible.hpp"

namespace troupe::actors::reads {

class acl_view {
 public:
  // A null `who` reads everything. Both arguments outlive the view.
  acl_view(access_control* rules, const caller* who) : rules_(rules), who_(who) {}

  template <class Answer>
  void filter(Answer& answer) {
    if (who_ != nullptr && leave_visible(*who_, answer))
      has_hidden_ = true;
  }
  // For a row that exists: a denial marks the response as filtered.
  bool shows(resource of, std::string_view name) { return noted(may_read(of, name)); }
  template <class Entry>
  bool shows(const Entry& entry) {
    return noted(who_ == nullptr || reads_entry(*who_, entry));
  }
  bool shows_instance(std::string_view node, std::string_view service) {
    return shows(resource::service, service) && shows(resource::node, node);
  }

  bool may_read(resource of, std::string_view name) const {
    return who_ == nullptr || who_->may.allow(of, name, access::read);
  }
  bool may_write(resource of, std::string_view name) const {
    return who_ == nullptr || who_->may.allow(of, name, access::write);
  }
  // True if rows under the prefix need no individual check.
  bool may_read_all(resource of, std::string_view prefix = {}) const {
    return who_ == nullptr || who_->may.may_under(of, prefix, access::read);
  }
  // For a row that names a key which the caller has not asked for.
  bool shows_key_name(std::string_view key) {
    return noted(who_ == nullptr || !rules_->lists_need_permission() ||
                 who_->may.allow(resource::key, key, access::list));
  }
  bool manages_acls() const {
    return who_ == nullptr || who_->may.allow(resource::acl, {}, access::write);
  }
  // An agent reads all rows of its own node for anti-entropy.
  bool is_own_node(std::string_view node) const {
    return who_ != nullptr && !node.empty() && who_->reads_node == node;
  }

  // Continues with the permissions of another token. Refuses the query if that one is invalid.
  void use_token(const std::string& secret) {
    if (who_ == nullptr)
      return;
    m::RequestContext context;
    context.set_token(secret);
    auto found = rules_->find(context);
    if (!found)
      return refuse(found.error());
    substitute_ = *std::move(found);
    who_ = substitute_.get();
  }
  // Continues with the permissions for imported rows. No local row may be read after this.
  void use_import_rules() {
    if (who_ == nullptr)
      return;
    substitute_ = reader_of_imports(*who_);
    who_ = substitute_.get();
  }
  void refuse(m::failure why) { refusal_ = std::move(why); }
  const std::optional<m::failure>& refusal() const { return refusal_; }

  // Anonymous callers do not learn that rows were hidden.
  bool reports_filtering() const { return who_ != nullptr && is_named(*who_); }
  bool is_filtered() const { return has_hidden_ && reports_filtering(); }

 private:
  bool noted(bool is_visible) {
    has_hidden_ = has_hidden_ || !is_visible;
    return is_visible;
  }

  access_control* rules_;
  const caller* who_;
  caller_ptr substitute_;
  bool has_hidden_ = false;
  std::optional<m::failure> refusal_;
};

}  // namespace troupe::actors::reads
