#include "messages/msgpack/value.hpp"

#include <cstring>
#include <random>
#include <string>

#include <gtest/gtest.h>

#include "messages/catalog/catalog.pb.h"
#include "messages/msgpack/fill_row.hpp"

namespace troupe::messages::msgpack {
namespace {

using namespace std::string_literals;

value decoded(const std::string& bytes) {
  decoder from(bytes);
  auto found = from.next();
  EXPECT_TRUE(found && from.left() == 0);
  return found ? *std::move(found) : value();
}

TEST(consul_msgpack, numbers_keep_their_sign_and_all_bits) {
  EXPECT_EQ(decoded("\xcf" + std::string(8, '\xff')).bits, UINT64_MAX);
  EXPECT_EQ(decoded("\xff").as_double(), -1);
  EXPECT_EQ(decoded("\xd1\xff\x00"s).as_double(), -256);
  EXPECT_EQ(decoded("\xd2\x00\x01\x00\x00"s).is, value::kind::natural);
  EXPECT_EQ(decoded("\xca\x42\xb5\x00\x00"s).as_double(), 90.5);
}

TEST(consul_msgpack, every_form_of_a_time_is_read) {
  const auto ns_of = [](const std::string& bytes) { return *unix_ns_of(decoded(bytes)); };
  EXPECT_EQ(ns_of("\xaf\x01\x00\x00\x00\x0e\x77\x91\xf7\x02\x00\x00\x00\x05\xff\xff"s),
            2'000'000'005);
  EXPECT_EQ(ns_of("\xaf\x01"s + std::string(12, '\0') + "\xff\xff"), 0);
  EXPECT_EQ(ns_of("\xd6\xff\x00\x00\x00\x02"s), 2'000'000'000);
  EXPECT_EQ(ns_of("\xd7\xff\x00\x00\x00\x14\x00\x00\x00\x02"s), 2'000'000'005);
  EXPECT_EQ(ns_of("\xc7\x0c\xff\x00\x00\x00\x05"s + std::string(7, '\0') + "\x02"), 2'000'000'005);
  EXPECT_FALSE(unix_ns_of(decoded("\xa1x")));
}

TEST(consul_msgpack, a_length_beyond_the_input_and_deep_nesting_are_refused) {
  for (const auto& bytes : {"\xdd\xff\xff\xff\xff"s, "\xdb\xff\xff\xff\xff"s, "\xc1"s})
    EXPECT_FALSE(decoder(bytes).next() || decoder(bytes).skip());
  const auto deep = std::string(100'000, '\x91') + "\xc0";
  EXPECT_FALSE(decoder(deep).next());
  EXPECT_TRUE(decoder(deep).skip());
}

TEST(consul_msgpack, a_body_and_a_head_may_span_reads) {
  const auto bytes = "\x92\xdb\x00\x02\xff\xf8"s + std::string(0x2fff8, 'x') + "\xcd\x00\x07"s;
  std::size_t at = 0;
  decoder from(
      [&](char* into, std::size_t size) {
        std::memcpy(into, bytes.data() + std::exchange(at, at + size), size);
        return messages::result<void>();
      },
      bytes.size());
  const auto found = from.next();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->items[0].bytes.size(), 0x2fff8U);
  EXPECT_EQ(found->items[1].bits, 7U);
}

TEST(consul_msgpack, only_an_unknown_field_with_a_value_is_reported) {
  messages::NodeService row;
  const auto filled =
      fill_row(decoded("\x83\xa4Port\x50\xa3Old\x81\xa1X\xa0\xa5Proxy\x81\xa3New\xc3"s), row);
  ASSERT_TRUE(filled);
  EXPECT_EQ(row.port(), 80);
  EXPECT_EQ(filled->unknown_fields, std::vector<std::string>{"Proxy.New"});
  EXPECT_EQ(fill_row(decoded("\x81\xa4Tags\x01"s), row).error().detail, "unexpected value of Tags");
}

TEST(consul_msgpack, next_and_skip_agree_on_damaged_input) {
  const auto whole =
      "\x84\xa4Port\xcd\x1f\x90\xa4Tags\x92\xa1x\xa1y\xa4Meta\x81\xa1k\xa1v"
      "\xa5Proxy\x81\xa6"
      "Config\x81\xa1n\xca\x42\xb5\x00\x00"s;
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): repeatable
  int filled = 0;
  for (int round = 0; round < 5000; ++round) {
    auto bytes = whole;
    for (int i = 0; i < 2; ++i)
      bytes[random() % bytes.size()] = static_cast<char>(random());
    decoder reading(bytes);
    decoder skipping(bytes);
    const auto found = reading.next();
    ASSERT_EQ(found.has_value(), skipping.skip().has_value()) << round;
    messages::NodeService row;
    if (found) {
      EXPECT_EQ(reading.left(), skipping.left()) << round;
      filled += fill_row(*found, row).has_value() ? 1 : 0;
    }
  }
  EXPECT_GT(filled, 500);
}

}  // namespace
}  // namespace troupe::messages::msgpack
