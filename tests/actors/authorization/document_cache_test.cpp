#include "actors/authorization/document_cache.hpp"

#include <gtest/gtest.h>

namespace troupe::actors::document_cache_test {
namespace {

using namespace std::chrono_literals;

struct cached_documents : testing::Test {
  void fetch(unsigned status, const std::string& body, std::chrono::seconds retry_after = {}) {
    EXPECT_TRUE(cache.lookup(request, now).fetch);
    messages::AclOutsideAnswer response;
    response.set_status(status);
    response.set_body(body);
    cache.store(request, response, now, retry_after);
  }
  std::string after(std::chrono::seconds elapsed) {
    now += elapsed;
    const auto next = cache.lookup(request, now);
    return (next.response ? next.response->body() : "wait") + (next.fetch ? ", fetch" : "");
  }

  document_cache cache;
  messages::AclOutsideRequest request;
  document_cache::time_point now;
};

TEST_F(cached_documents, expire_and_are_fetched_by_one_caller) {
  fetch(200, "keys");
  EXPECT_EQ(after(299s), "keys");
  EXPECT_EQ(after(1s), "wait, fetch");
  EXPECT_EQ(after(1s), "wait");
}

TEST_F(cached_documents, are_refreshed_at_a_limited_rate) {
  fetch(200, "old");
  request.set_refresh(true);
  fetch(200, "new");
  EXPECT_EQ(after(4s), "new");
  EXPECT_EQ(after(1s), "wait, fetch");
  request.set_refresh(false);
  EXPECT_EQ(after(0s), "new");
}

TEST_F(cached_documents, outlast_an_outage_for_a_day) {
  fetch(200, "keys");
  now += 23h;
  fetch(503, "down");
  EXPECT_EQ(after(4s), "keys");
  EXPECT_EQ(after(1s), "keys, fetch");
  EXPECT_EQ(after(1h), "wait");
}

TEST_F(cached_documents, honour_retry_after_up_to_a_limit) {
  fetch(429, "busy", 10h);
  EXPECT_EQ(after(299s), "busy");
  EXPECT_EQ(after(1s), "wait, fetch");
}

TEST_F(cached_documents, are_separate_for_each_ca_and_bounded) {
  for (std::size_t i = 0; i <= document_cache::documents_max; ++i) {
    request.set_ca_cert(std::to_string(i));
    now += 1ms;
    fetch(200, std::to_string(i));
  }
  request.set_ca_cert("1");
  EXPECT_EQ(after(0s), "1");
  request.set_ca_cert("0");
  EXPECT_EQ(after(0s), "wait, fetch");
}

}  // namespace
}  // namespace troupe::actors::document_cache_test
