// What a lookup has established. Its value is reachable only through match(), so each caller has to
// say what "unknown" means to it.
#pragma once

#include "messages/error_reason.hpp"

namespace troupe::actors {

// The servers have responded that this caller gets no value.
struct absent_value {
  const messages::failure& why;
};

// There may be a value.
struct unknown_value {
  const messages::failure* why;  // null: the lookup has not ended
};

// Whether a retry would fail alike, unless permissions, data or versions change.
inline bool is_conclusive(const messages::failure& why) {
  if (why.reason == messages::error_reason::acl_unavailable)
    return false;
  using enum messages::errc;
  return why.code == forbidden || why.code == bad_request || why.code == failed ||
         why.code == unknown_request;
}

// A view of the last value and the last failure, either of which may be null. The value wins.
template <class T>
class knowledge {
 public:
  knowledge(const T* value, const messages::failure* why) : value_(value), why_(why) {}

  template <class OnPresent, class OnAbsent, class OnUnknown>
  void match(OnPresent on_present, OnAbsent on_absent, OnUnknown on_unknown) const {
    if (value_ != nullptr)
      on_present(*value_);
    else if (is_unknown())
      on_unknown(unknown_value{why_});
    else
      on_absent(absent_value{*why_});
  }

  bool is_unknown() const {
    return value_ == nullptr && (why_ == nullptr || !is_conclusive(*why_));
  }
  bool is_absent() const { return value_ == nullptr && !is_unknown(); }
  bool is_pending() const { return value_ == nullptr && why_ == nullptr; }
  // Null: it is present or pending.
  const messages::failure* failure() const { return value_ == nullptr ? why_ : nullptr; }

  template <class Derived>
  knowledge<Derived> as() const {
    return {static_cast<const Derived*>(value_), why_};
  }

 private:
  const T* value_;
  const messages::failure* why_;
};

}  // namespace troupe::actors
