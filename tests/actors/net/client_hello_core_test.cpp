#include "actors/net/client_hello_core.hpp"

#include <random>
#include <utility>

#include <gtest/gtest.h>

namespace troupe::actors::net {
namespace {

using namespace std::string_literals;

std::string with_length(std::size_t width, const std::string& content) {
  std::string length;
  for (auto byte = width; byte > 0; --byte)
    length += static_cast<char>(content.size() >> (8 * (byte - 1)));
  return length + content;
}

std::string host_name_entry(const std::string& name) {
  return "\0"s + with_length(2, name);
}

std::string name_extension(const std::string& entries) {
  return "\0\0"s + with_length(2, with_length(2, entries));
}

std::string padding_extension(std::size_t size) {
  return "\0\x15"s + with_length(2, std::string(size, '\0'));
}

std::string hello_message(const std::string& after_compression) {
  return "\1" +
         with_length(3, "\3\3" + std::string(32, 'r') + with_length(1, "session") +
                            with_length(2, "\x13\1") + with_length(1, "\0"s) + after_compression);
}

std::string in_records(const std::string& message, std::size_t size = 16'384) {
  std::string records;
  for (std::size_t at = 0; at < message.size(); at += size)
    records += "\x16\3\1" + with_length(2, message.substr(at, size));
  return records;
}

std::string hello_with(const std::string& extensions, std::size_t record_size = 16'384) {
  return in_records(hello_message(with_length(2, extensions)), record_size);
}

std::pair<hello_status, std::string> read_hello(const std::string& bytes,
                                                std::size_t segment = 1 << 20) {
  client_hello_reader reader;
  auto status = hello_status::incomplete;
  for (std::size_t at = 0; at < bytes.size(); at += segment)
    status = reader.feed(bytes.substr(at, segment));
  EXPECT_EQ(reader.received(), bytes);
  return {status, reader.server_name()};
}

TEST(client_hello, may_be_divided_anywhere_into_records_and_segments) {
  const auto extensions = padding_extension(9) + name_extension(host_name_entry("Db_1.Consul"));
  for (std::size_t record = 1; record < 100; ++record) {
    const auto hello = hello_with(extensions, record);
    for (const std::size_t segment : {1, 2, 7, 1'000}) {
      EXPECT_EQ(read_hello(hello + "what follows", segment),
                std::pair(hello_status::complete, "db_1.consul"s));
      EXPECT_EQ(read_hello(hello.substr(0, hello.size() - 1), segment).first,
                hello_status::incomplete);
    }
  }
}

TEST(client_hello, may_have_no_server_name) {
  for (const auto& hello : {in_records(hello_message("")), hello_with(padding_extension(1))})
    EXPECT_EQ(read_hello(hello), std::pair(hello_status::complete, ""s));
}

TEST(client_hello, refuses_what_is_not_tls_or_is_ambiguous) {
  const auto name = host_name_entry("db");
  for (const auto& bytes :
       {"G"s, "\x16\2"s, "\x16\3\1\0\0"s, "\x16\3\1\x40\1"s, in_records("\2"),
        in_records("\1\0"s) + "\x17", in_records("\1\0\0\1x"s),
        in_records(hello_message(with_length(2, name_extension(name)) + "x")),
        hello_with(name_extension(name) + "x"), hello_with(name_extension(name + name)),
        hello_with(name_extension(name) + name_extension(name)), hello_with(name_extension("")),
        hello_with(name_extension("\1" + with_length(2, "db"))),
        hello_with(name_extension(host_name_entry(""))),
        hello_with(name_extension(host_name_entry("db\0.other"s))),
        hello_with(name_extension(host_name_entry(std::string(256, 'a'))))})
    EXPECT_EQ(read_hello(bytes), std::pair(hello_status::malformed, ""s))
        << testing::PrintToString(bytes);
}

TEST(client_hello, is_bounded_with_its_record_headers) {
  const auto room = client_hello_bytes_max - hello_with(padding_extension(0)).size() - 5;
  EXPECT_EQ(read_hello(hello_with(padding_extension(room))).first, hello_status::complete);
  for (const auto& bytes : {hello_with(padding_extension(room + 1)), in_records("\1\1\0\0"s),
                            hello_with(padding_extension(6'000), 1)})
    EXPECT_EQ(read_hello(bytes).first, hello_status::too_large);
}

TEST(client_hello, reads_mutations_alike_in_any_segments) {
  std::minstd_rand random(20'261'226);
  const auto extensions = padding_extension(3) + name_extension(host_name_entry("db.consul"));
  int complete = 0;
  constexpr int rounds = 50'000;
  for (int round = 0; round < rounds; ++round) {
    auto bytes = hello_with(extensions, 1 + (random() % 200));
    for (auto edits = 1 + (random() % 3); edits > 0; --edits) {
      const auto at = random() % bytes.size();
      if (random() % 8 == 0)
        bytes.erase(at, 1);
      else
        bytes[at] = static_cast<char>(random() % 2 == 0 ? random() : random() % 16);
    }
    const auto whole = read_hello(bytes);
    ASSERT_EQ(read_hello(bytes, 1 + (random() % 20)), whole) << round;
    ASSERT_TRUE(whole.second.empty() ||
                (whole.first == hello_status::complete && whole.second.size() == 9))
        << round;
    complete += whole.first == hello_status::complete ? 1 : 0;
  }
  EXPECT_GT(complete, rounds / 10);
  EXPECT_LT(complete, rounds - (rounds / 10));
}

}  // namespace
}  // namespace troupe::actors::net
