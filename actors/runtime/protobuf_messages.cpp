#include "actors/runtime/protobuf_messages.hpp"

#include <memory>

namespace troupe::messages {

namespace {

// A copy of one, for who does not know its type.
class message_value final : public caf::type_erased_value {
 public:
  explicit message_value(const google::protobuf::Message& message) : message_(message.New()) {
    message_->CopyFrom(message);
  }

  void* get_mutable() override { return message_.get(); }
  caf::error load(caf::deserializer& source) override { return inspect(source, *message_); }
  caf::rtti_pair type() const override { return {0, &typeid(*message_)}; }
  const void* get() const override { return message_.get(); }
  caf::error save(caf::serializer& sink) const override { return inspect(sink, *message_); }
  std::string stringify() const override { return message_->GetTypeName(); }
  caf::type_erased_value_ptr copy() const override {
    return caf::type_erased_value_ptr(new message_value(*message_));
  }

 private:
  std::unique_ptr<google::protobuf::Message> message_;
};

class untyped_message final : public message_holder<caf::detail::message_data> {
 public:
  untyped_message(std::unique_ptr<google::protobuf::Message> message,
                  std::shared_ptr<const void> attachment)
      : owned_(std::move(message)), attachment_(std::move(attachment)) {
    hold(*owned_);
  }

  using message_holder::copy;
  untyped_message* copy() const override {
    std::unique_ptr<google::protobuf::Message> copied(owned_->New());
    copied->CopyFrom(*owned_);
    return new untyped_message(std::move(copied), attachment_);
  }
  const std::shared_ptr<const void>& attachment() const { return attachment_; }

 private:
  std::unique_ptr<google::protobuf::Message> owned_;
  std::shared_ptr<const void> attachment_;
};

}  // namespace

caf::message to_actor_message(std::unique_ptr<google::protobuf::Message> message,
                              std::shared_ptr<const void> attachment) {
  return caf::message{caf::detail::message_data::cow_ptr{
      caf::make_counted<untyped_message>(std::move(message), std::move(attachment))}};
}

std::shared_ptr<const void> attachment_of(const caf::type_erased_tuple& content) {
  // A mailbox element's content is the handle, not its data.
  const auto* handle = dynamic_cast<const caf::message*>(&content);
  const auto* holder =
      dynamic_cast<const untyped_message*>(handle != nullptr ? handle->cvals().get() : &content);
  return holder != nullptr ? holder->attachment() : nullptr;
}

const std::type_info* type_of(const caf::type_erased_tuple& content) {
  return content.size() == 1 ? content.type(0).second : nullptr;
}

bool holds(const caf::message& content, const google::protobuf::Message& like) {
  const auto* type = content.size() == 1 ? content.type(0).second : nullptr;
  return type != nullptr && *type == typeid(like);
}

template <class Base>
caf::type_erased_value_ptr message_holder<Base>::copy(std::size_t) const {
  return caf::type_erased_value_ptr(new message_value(*message_));
}

template <class Base>
caf::error message_holder<Base>::load(std::size_t, caf::deserializer& source) {
  return inspect(source, *message_);
}

template <class Base>
caf::error message_holder<Base>::save(std::size_t, caf::serializer& sink) const {
  return inspect(sink, *message_);
}

template class message_holder<caf::detail::message_data>;
template class message_holder<caf::type_erased_tuple>;

}  // namespace troupe::messages
