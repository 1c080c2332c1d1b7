// Every generated Protobuf type is a CAF message. Within a node nothing is serialised; between
// nodes a message travels as its Protobuf bytes.
#pragma once

#include <concepts>
#include <memory>
#include <string>
#include <tuple>
#include <typeinfo>
#include <utility>

#include <caf/actor_system.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/detail/tuple_vals.hpp>
#include <caf/message.hpp>
#include <caf/sec.hpp>
#include <caf/type_erased_value.hpp>
#include <google/protobuf/message.h>

#include "actors/runtime/spawn_without_arguments.hpp"  // every actor includes this header

namespace troupe::messages {

template <class T>
concept generated_message = std::derived_from<T, google::protobuf::Message>;

inline caf::error inspect(caf::serializer& sink, google::protobuf::Message& message) {
  std::string bytes;
  if (!message.SerializeToString(&bytes))
    return caf::sec::invalid_argument;
  return sink(bytes);
}

inline caf::error inspect(caf::deserializer& source, google::protobuf::Message& message) {
  std::string bytes;
  if (auto why = source(bytes))
    return why;
  return message.ParseFromString(bytes) ? caf::error{}
                                        : caf::make_error(caf::sec::invalid_argument);
}

// For CAF's own log lines: names the type, shows nothing of what is inside.
inline void inspect(caf::detail::stringification_inspector& out,
                    google::protobuf::Message& message) {
  out(message.GetTypeName());
}

// What a mailbox holds of a message that is one of ours, whichever it is. CAF's own template makes
// dozens of functions for each type in each file that sends it: half of what those files took to
// compile.
template <class Base>
class message_holder : public Base {
 public:
  using Base::copy;
  std::size_t size() const noexcept override { return 1; }
  const void* get(std::size_t) const noexcept override { return message_; }
  void* get_mutable(std::size_t) override { return message_; }
  std::string stringify(std::size_t) const override { return message_->GetTypeName(); }
  caf::type_erased_value_ptr copy(std::size_t) const override;
  caf::error load(std::size_t, caf::deserializer& source) override;
  caf::error save(std::size_t, caf::serializer& sink) const override;
  std::uint32_t type_token() const noexcept override {
    return caf::make_type_token<google::protobuf::Message>();
  }
  caf::rtti_pair type(std::size_t) const noexcept override { return {0, &typeid(*message_)}; }

 protected:
  void hold(google::protobuf::Message& message) { message_ = &message; }

 private:
  google::protobuf::Message* message_ = nullptr;
};

extern template class message_holder<caf::detail::message_data>;
extern template class message_holder<caf::type_erased_tuple>;

// For code that does not know the types. Handlers match such a message like any other.
caf::message to_actor_message(std::unique_ptr<google::protobuf::Message> message,
                              std::shared_ptr<const void> attachment = {});
// For a receiver in this process. Null: there is none.
std::shared_ptr<const void> attachment_of(const caf::type_erased_tuple& content);
// Null unless the content is one value of a type that is not CAF's own.
const std::type_info* type_of(const caf::type_erased_tuple& content);
bool holds(const caf::message& content, const google::protobuf::Message& like);
// Once its type is known to be a generated one.
inline const google::protobuf::Message& protobuf_in(const caf::message& content) {
  return *static_cast<const google::protobuf::Message*>(content.at(0));
}
inline google::protobuf::Message& mutable_protobuf_in(caf::message& content) {
  return *static_cast<google::protobuf::Message*>(content.get_mutable(0));
}

}  // namespace troupe::messages

// In a mailbox by itself.
template <troupe::messages::generated_message T>
class caf::detail::tuple_vals_impl<caf::type_erased_tuple, T>
    : public troupe::messages::message_holder<caf::type_erased_tuple> {
 public:
  template <class Value>
  explicit tuple_vals_impl(Value&& value) : data_(std::forward<Value>(value)) {
    hold(std::get<0>(data_));
  }
  tuple_vals_impl(const tuple_vals_impl&) = delete;

  std::tuple<T>& data() { return data_; }
  const std::tuple<T>& data() const { return data_; }

 private:
  std::tuple<T> data_;
};

// In a caf::message, which several may hold.
template <troupe::messages::generated_message T>
class caf::detail::tuple_vals<T> final
    : public troupe::messages::message_holder<caf::detail::message_data> {
 public:
  template <class Value>
  explicit tuple_vals(Value&& value) : data_(std::forward<Value>(value)) {
    hold(data_);
  }
  tuple_vals(const tuple_vals& other) : message_holder(other), data_(other.data_) { hold(data_); }

  using message_holder::copy;
  tuple_vals* copy() const override { return new tuple_vals(*this); }

 private:
  T data_;
};

// What CAF would tell other programs that an actor takes: ours hear it from their own links.
template <troupe::messages::generated_message In, class Out>
struct caf::typed_mpi_access<caf::typed_mpi<caf::detail::type_list<In>, caf::output_tuple<Out>>> {
  std::string operator()(const caf::uniform_type_info_map&) const { return {}; }
};
