// To spawn a function without arguments, CAF 0.17 dereferences a null shared_ptr to an empty tuple,
// which fails the standard library's assertions. This specialization does without the tuple.
#pragma once

#include <memory>
#include <tuple>
#include <utility>

#include <caf/actor.hpp>
#include <caf/behavior.hpp>
#include <caf/detail/init_fun_factory.hpp>

template <class Base, class Function, bool ReturnsBehavior, bool TakesSelf>
class caf::detail::init_fun_factory_helper<Base, Function, std::shared_ptr<std::tuple<>>,
                                           ReturnsBehavior, TakesSelf>
    final : public init_fun_factory_helper_base {
 public:
  init_fun_factory_helper(Function function, const std::shared_ptr<std::tuple<>>& /*null*/)
      : function_(std::move(function)) {}

  behavior operator()(local_actor* self) final {
    if (hook_ != nullptr)
      hook_(self);
    if constexpr (ReturnsBehavior) {
      return std::move(call(self).unbox());
    } else {
      call(self);
      return {};
    }
  }

 private:
  auto call([[maybe_unused]] local_actor* self) {
    if constexpr (TakesSelf)
      return function_(static_cast<Base*>(self));
    else
      return function_();
  }

  Function function_;
};
