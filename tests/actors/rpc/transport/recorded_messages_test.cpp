// What nodes of each protocol version that is spoken say to each other, as they said it: recorded
// once, and understood since. A line is a message's type, its bytes, and what it means.
//
// RECORD_MESSAGES=1 adds the types that are not recorded yet. A line is never changed: an older
// node goes on to say it like that.
#include <cstdlib>
#include <fstream>
#include <map>
#include <memory>
#include <random>
#include <set>
#include <sstream>
#include <string>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <gtest/gtest.h>

#include "actors/raft_peer/interface.hpp"
#include "actors/rpc/request_type.hpp"
#include "actors/rpc/transport/greeting.hpp"
#include "actors/runtime/signatures.hpp"
#include "messages/cluster/link.pb.h"
#include "tests/messages/random_message.hpp"
#include "tests/paths.hpp"

namespace troupe::actors::link {
namespace {

using google::protobuf::Message;

std::string file_of(unsigned protocol) {
  return std::string(TROUPE_SOURCE_DIR "/tests/data/link/protocol_") + std::to_string(protocol) +
         ".txt";
}

std::string to_hex(const std::string& bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : bytes) {
    text += digits[byte >> 4U];
    text += digits[byte & 0xfU];
  }
  return text;
}

std::string from_hex(const std::string& text) {
  std::string bytes;
  for (std::size_t at = 0; at + 1 < text.size(); at += 2)
    bytes += static_cast<char>(std::stoi(text.substr(at, 2), nullptr, 16));
  return bytes;
}

std::unique_ptr<Message> message_named(const std::string& name) {
  const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
      "troupe.messages." + name);
  if (type == nullptr)
    return nullptr;
  return std::unique_ptr<Message>(
      google::protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
}

struct recorded {
  std::string bytes;
  std::string meaning;
};

std::map<std::string, recorded> read(unsigned protocol) {
  std::map<std::string, recorded> all;
  std::ifstream in(file_of(protocol));
  for (std::string line; std::getline(in, line);) {
    std::istringstream parts(line);
    std::string name;
    std::string hex;
    recorded one;
    std::getline(parts, name, '\t');
    std::getline(parts, hex, '\t');
    std::getline(parts, one.meaning);
    one.bytes = from_hex(hex);
    all[name] = one;
  }
  return all;
}

template <class Handle>
void add_names(std::set<std::string>& names) {
  const auto add = [&]<class Type>() {
    if constexpr (!std::is_void_v<Type>)
      names.insert(Type::descriptor()->name());
  };
  for_each_signature<Handle>([&]<class Signature>() {
    using parts = signature_parts<Signature>;
    add.template operator()<typename parts::input>();
    detail::for_each_type(typename parts::outputs{}, add);
  });
}

std::set<std::string> all_that_travels() {
  std::set<std::string> names{"LinkGreeting", "LinkVerdict", "LinkFrame", "CancelQuery"};
  for (const auto& type : all_request_types())
    names.insert({type->name(), type->is.response->GetDescriptor()->name()});
  add_names<distant_raft_peer_actor>(names);
  return names;
}

void record(const std::string& name) {
  constexpr int depth = 2;
  std::mt19937_64 random(std::hash<std::string>{}(name));
  const auto message = message_named(name);
  tests::fill_at_random(*message, random, depth, tests::contents::codec);
  std::ofstream(file_of(link_protocol), std::ios::app)
      << name << '\t' << to_hex(message->SerializeAsString()) << '\t' << message->ShortDebugString()
      << '\n';
}

TEST(recorded_messages, are_understood_as_they_were_meant) {
  for (auto protocol = link_protocol_oldest; protocol <= link_protocol; ++protocol) {
    for (const auto& [name, said] : read(protocol)) {
      const auto message = message_named(name);
      ASSERT_TRUE(message) << name << " is said by nodes of protocol " << protocol;
      ASSERT_TRUE(message->ParseFromString(said.bytes)) << name;
      EXPECT_EQ(message->ShortDebugString(), said.meaning);
    }
  }
}

TEST(recorded_messages, are_all_that_travel) {
  const auto known = read(link_protocol);
  for (const auto& name : all_that_travels()) {
    if (known.contains(name))
      continue;
    if (std::getenv("RECORD_MESSAGES") != nullptr)
      record(name);
    else
      ADD_FAILURE() << name << " is not recorded: run this with RECORD_MESSAGES=1";
  }
}

}  // namespace
}  // namespace troupe::actors::link
