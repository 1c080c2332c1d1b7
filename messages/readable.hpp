// Protobuf writes texts that are not UTF-8, and any depth of nesting, and then refuses to read
// them. So what is to be read by others is looked at before it leaves.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "messages/result.hpp"

namespace troupe::messages {

// The message as bytes that can be read back. Fails with errc::bad_request, which names the field.
// `suffix` is appended, unchecked, without a second allocation.
result<std::string> to_readable_bytes(const google::protobuf::Message& message,
                                      std::string_view suffix = {});

// Whether the bytes are a message of this type but for what makes it unreadable: then nothing was
// lost on the way.
bool has_sound_structure(std::string_view bytes, const google::protobuf::Descriptor& type);

// Puts U+FFFD for each byte of a text that is not UTF-8, in all that the message holds. Returns
// whether there was any. Fields of type `bytes` stay as they are.
bool make_texts_valid(google::protobuf::Message& message);

}  // namespace troupe::messages
