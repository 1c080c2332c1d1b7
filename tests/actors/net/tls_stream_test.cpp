#include "actors/net/tls_stream.hpp"

#include <array>
#include <ctime>
#include <fstream>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "messages/ca/issue.hpp"
#include "tests/support/temporary_directory.hpp"

namespace troupe::actors::net {
namespace {

namespace certificates = messages::certificates;
using outcome = byte_stream::outcome;
using end = std::unique_ptr<byte_stream>;

// An authority, and what it signs as files.
class authority {
 public:
  explicit authority(const std::string& folder) : folder_(folder) {
    own_ = *certificates::make_authority({.common_name = "test",
                                          .not_before_unix_s = std::time(nullptr),
                                          .days = 1,
                                          .only_names = {},
                                          .cluster_id = {}});
    write("ca.pem", own_.certificate);
  }

  tls_settings sign(const std::string& name, std::int64_t begins_in_s = 0) {
    const auto made =
        certificates::sign_certificate(own_, {.common_name = name,
                                              .names = {name},
                                              .addresses = {},
                                              .for_servers = true,
                                              .not_before_unix_s = std::time(nullptr) + begins_in_s,
                                              .days = 1});
    tls_settings settings;
    settings.ca_file = folder_ + "/ca.pem";
    settings.cert_file = write(name + ".pem", made->certificate);
    settings.key_file = write(name + "-key.pem", made->key);
    return settings;
  }

 private:
  std::string write(const std::string& name, const std::string& text) {
    const auto file = folder_ + "/" + name;
    std::ofstream(file) << text;
    return file;
  }

  std::string folder_;
  certificates::issued own_;
};

current_tls context(const tls_settings& settings, tls_side side) {
  auto made = tls_context::make(settings, side);
  EXPECT_TRUE(made) << (made ? "" : made.error().detail);
  return std::make_shared<latest<tls_context>>(made ? *made : nullptr);
}

struct ends {
  end server;
  end client;
};
ends connect(const stream_maker& accept, const stream_maker& dial) {
  std::array<int, 2> sockets{};
  EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()), 0);
  return {accept(connected_socket(sockets[0])), dial(connected_socket(sockets[1]))};
}

// Until one of them has ended or has read something: what the server finds.
byte_stream::step greet(ends& both) {
  std::array<char, 16> into{};
  const std::string_view hello = "hello";
  for (int turn = 0; turn < 100; ++turn) {
    if (const auto sent = both.client->write({&hello, 1}); sent.what == outcome::ended)
      return sent;
    const auto got = both.server->read(into);
    if (got.what == outcome::done || got.what == outcome::ended)
      return got;
  }
  return {.what = outcome::wants_read};
}

class tls_stream_test : public ::testing::Test {
 protected:
  std::string why(const stream_maker& accept, const stream_maker& dial) {
    auto both = connect(accept, dial);
    std::array<char, 16> into{};
    const auto at_server = greet(both);
    const auto at_client = both.client->read(into);
    const auto& ended =
        at_client.what == outcome::ended && at_client.why.category().name() == std::string("tls")
            ? at_client
            : at_server;
    return ended.what == outcome::ended ? ended.why.message() : "";
  }

  tests::temporary_directory own_folder_;
  tests::temporary_directory strange_folder_;
  authority own_{own_folder_.path().string()};
  authority strange_{strange_folder_.path().string()};
};

TEST_F(tls_stream_test, carries_whatever_is_written_in_whatever_pieces) {
  std::mt19937 random(1);
  const auto settings = own_.sign("server");
  auto both = connect(accept_tls(context(settings, tls_side::accepts)),
                      dial_tls(context(settings, tls_side::dials), "server"));
  const std::array<byte_stream*, 2> at = {both.client.get(), both.server.get()};
  std::array<std::string, 2> sent;
  std::array<std::string, 2> received;
  std::array<std::string, 2> all;
  for (auto& text : all) {
    text.resize(2'000'000);
    for (auto& letter : text)
      letter = static_cast<char>(random());
  }
  std::vector<char> into(100'000);
  std::array<std::array<std::size_t, 2>, 2> pieces{};  // of a write that is to be tried again
  while (received[0].size() < all[1].size() || received[1].size() < all[0].size()) {
    const std::size_t who = random() % 2;
    if (random() % 2 == 0) {
      const auto got = at[who]->read({into.data(), 1 + random() % into.size()});
      ASSERT_NE(got.what, outcome::ended) << got.why.message();
      received[who].append(into.data(), got.bytes);
      continue;
    }
    const auto rest = std::string_view(all[who]).substr(sent[who].size());
    if (rest.empty())
      continue;
    auto& lengths = pieces[who];
    if (lengths[0] == 0)
      lengths = {1 + random() % 30'000, random() % 30'000};
    const auto first = rest.substr(0, lengths[0]);
    const std::array<std::string_view, 2> given = {first,
                                                   rest.substr(first.size()).substr(0, lengths[1])};
    const auto done = at[who]->write(given);
    ASSERT_NE(done.what, outcome::ended) << done.why.message();
    if (done.what == outcome::done) {
      sent[who].append(rest.substr(0, done.bytes));
      lengths = {};
    }
  }
  EXPECT_EQ(received[0], all[1]);
  EXPECT_EQ(received[1], all[0]);
  both.client->end_writing();
  EXPECT_EQ(both.server->read(into).why, boost::asio::error::eof);
}

TEST_F(tls_stream_test, learns_the_names_of_a_certificate_that_is_believed) {
  auto settings = own_.sign("server");
  settings.wanted = wanted_certificate::any_or_none;
  const auto accept = accept_tls(context(settings, tls_side::accepts));
  auto known = connect(accept, dial_tls(context(own_.sign("client"), tls_side::dials), "server"));
  ASSERT_EQ(greet(known).what, outcome::done);
  EXPECT_TRUE(known.server->peer().is_sealed);
  EXPECT_EQ(known.server->peer().names, std::vector<std::string>{"client"});
  tls_settings nobody;
  nobody.ca_file = settings.ca_file;
  auto unknown = connect(accept, dial_tls(context(nobody, tls_side::dials), "server"));
  ASSERT_EQ(greet(unknown).what, outcome::done);
  EXPECT_TRUE(unknown.server->peer().names.empty());
}

TEST_F(tls_stream_test, ends_where_somebody_is_not_believed_and_says_why) {
  const auto settings = own_.sign("server");
  const auto accept = accept_tls(context(settings, tls_side::accepts));
  const auto dial = [&](const tls_settings& with, const std::string& name) {
    return dial_tls(context(with, tls_side::dials), name);
  };
  EXPECT_EQ(why(accept, dial(settings, "server")), "");
  EXPECT_NE(why(accept, dial(settings, "another")).find("hostname mismatch"), std::string::npos);
  EXPECT_NE(why(accept, dial(strange_.sign("x"), "server")).find("failed to verify certificate"),
            std::string::npos);
  const auto late = accept_tls(context(own_.sign("late", 3600), tls_side::accepts));
  EXPECT_NE(why(late, dial(settings, "late")).find("not yet valid"), std::string::npos);
  const auto over = accept_tls(context(own_.sign("over", -2 * 86'400), tls_side::accepts));
  EXPECT_NE(why(over, dial(settings, "over")).find("expired"), std::string::npos);
  auto strict = settings;
  strict.wanted = wanted_certificate::always;
  tls_settings nobody;
  nobody.ca_file = settings.ca_file;
  EXPECT_NE(why(accept_tls(context(strict, tls_side::accepts)), dial(nobody, "server")), "");
}

TEST_F(tls_stream_test, issues_no_session_ticket_on_the_rpc_port) {
  const auto settings = own_.sign("server");
  const auto sends_ticket = [&](const stream_maker& accept) {
    auto both = connect(accept, dial_tls(context(settings, tls_side::dials), "server"));
    EXPECT_EQ(greet(both).what, outcome::done);
    char first = 0;
    return ::recv(both.client->descriptor(), &first, 1, MSG_PEEK) == 1;
  };
  const auto server = context(settings, tls_side::accepts);
  EXPECT_TRUE(sends_ticket(accept_tls(server)));
  EXPECT_FALSE(sends_ticket(accept_tls_or_plain(server, [] { return true; })));
}

TEST_F(tls_stream_test, serves_plain_ones_as_long_as_it_may) {
  const auto sealed = context(own_.sign("server"), tls_side::accepts);
  for (const bool refuses : {false, true}) {
    const auto accept = accept_tls_or_plain(sealed, [refuses] { return refuses; });
    auto plain = connect(accept, make_plain_stream);
    EXPECT_EQ(greet(plain).what, refuses ? outcome::ended : outcome::done);
    auto dialled = connect(accept, dial_tls(context(own_.sign("c"), tls_side::dials), "server"));
    EXPECT_EQ(greet(dialled).what, outcome::done);
  }
}

}  // namespace
}  // namespace troupe::actors::net
