// Responses made of shared rows, compared with the plain rendering of the same rows.
#include "gateway/http/shared_response.hpp"

#include <algorithm>
#include <random>
#include <vector>

#include <gtest/gtest.h>
#include <zlib.h>

#include "gateway/http/catalog/catalog.hpp"
#include "gateway/http/catalog/health.hpp"
#include "gateway/http/kv/kv.hpp"
#include "gateway/http/segmented_body.hpp"
#include "gateway/http/serve.hpp"
#include "gateway/http/streams/list_changes.hpp"
#include "tests/messages/random_message.hpp"

namespace troupe::gateway::shared_response_test {
namespace {

// Expects exactly one gzip member, if any.
std::string plain_body(api_response response) {
  response.unshare_body();
  if (!response.header_value("Content-Encoding"))
    return response.body;
  z_stream stream{};
  inflateInit2(&stream, 15 + 16);
  stream.next_in = reinterpret_cast<Bytef*>(response.body.data());
  stream.avail_in = static_cast<uInt>(response.body.size());
  std::string out;
  int outcome = Z_OK;
  while (outcome == Z_OK) {
    stream.avail_out = 65'536;
    out.resize(stream.total_out + stream.avail_out);
    stream.next_out = reinterpret_cast<Bytef*>(&out[stream.total_out]);
    outcome = inflate(&stream, Z_NO_FLUSH);
  }
  EXPECT_EQ(outcome, Z_STREAM_END);
  EXPECT_EQ(stream.avail_in, 0U);
  out.resize(stream.total_out);
  inflateEnd(&stream);
  return out;
}

std::vector<std::string_view> segments_of(const api_response& response) {
  std::vector<std::string_view> all(1000);
  all.resize(response.segments ? response.segments->views_from(0, all) : 0);
  return all;
}

struct changing_list {
  const renderer& how;
  const google::protobuf::Message& reply;
  actors::row_list list;
  api_request request = {};
  shared_response_ptr last = nullptr;

  std::unique_ptr<google::protobuf::Message> new_reply() const {
    std::unique_ptr<google::protobuf::Message> made(reply.New());
    made->CopyFrom(reply);
    return made;
  }
  api_response shared() {
    last = render_shared(how, *new_reply(), list, request, last);
    return last->for_one({});
  }
  api_response plain() const {
    const auto whole = new_reply();
    list.copy_into(*whole);
    return shared_response(how.answer(*whole, request), request).for_one({});
  }
  void compare() {
    const auto got = shared();
    const auto wanted = plain();
    EXPECT_EQ(got.status, wanted.status);
    EXPECT_EQ(got.content_type, wanted.content_type);
    EXPECT_EQ(got.header_lines(), wanted.header_lines());
    EXPECT_TRUE(plain_body(got) == plain_body(wanted));
    EXPECT_TRUE(!wanted.memo || (got.memo && (got.shared_body || got.segments)));
    EXPECT_GE(last->bytes(), got.body_size());
  }
};

void vary(m::Node& row, std::mt19937_64& random) {
  row.set_datacenter(random() % 2 == 0 ? "dc1" : "dc2");
  (*row.mutable_tagged_addresses())["wan"] = std::string(random() % 4000, 'w');
}
void vary(m::CheckServiceNode& row, std::mt19937_64& random) {
  vary(*row.mutable_node(), random);
}
void vary(m::ServiceNode& row, std::mt19937_64& random) {
  (*row.mutable_tagged_addresses())["wan"] = std::string(random() % 4000, 'w');
}
void vary(m::HealthCheck& row, std::mt19937_64& random) {
  row.set_output(std::string(random() % 4000, 'o'));
}
// Some are larger than a segment, even when compressed.
void vary(m::KvEntry& row, std::mt19937_64& random) {
  *row.mutable_key() += static_cast<char>(random());
  row.mutable_value()->resize(random() % 25 == 0 ? 40'000 : random() % 100);
  std::ranges::generate(*row.mutable_value(), [&] { return static_cast<char>(random()); });
}

api_request request_of_variant(unsigned variant) {
  api_request request;
  request.datacenter = "dc1";
  request.takes_gzip = variant % 2 == 1;
  request.pretty = variant / 2 % 2 == 1;
  request.uses_wan_addresses = variant >= 4;
  if (variant >= 6)
    request.query = {{"peer", "other"}, {"raw", ""}};
  if (variant == 4)
    request.own_asker = stream_asker;
  return request;
}

template <class Endpoint, class Row>
void compare_after_changes(int field, int steps, const typename Endpoint::reply& reply = {}) {
  for (unsigned seed = 0; seed < 8; ++seed) {
    SCOPED_TRACE(reply.GetTypeName() + ", seed " + std::to_string(seed));
    std::mt19937_64 random{seed};
    const auto new_row = [&] {
      auto row = std::make_unique<Row>();
      tests::fill_at_random(*row, random, 1);
      vary(*row, random);
      return std::make_shared<const actors::shared_row>(std::move(row));
    };
    changing_list subject{renderer_of<Endpoint>, reply, {field}, request_of_variant(seed)};
    auto& rows = subject.list.rows;
    for (const std::size_t size : {0, 1, 50}) {
      std::generate_n(std::back_inserter(rows), size - rows.size(), new_row);
      subject.compare();
    }
    for (int step = 0; step < steps; ++step) {
      const std::size_t places[] = {0, rows.size(), random() % (rows.size() + 1),
                                    random() % (rows.size() + 1)};
      const auto at = rows.begin() + static_cast<std::ptrdiff_t>(places[random() % 4]);
      const auto removed = std::min(static_cast<std::ptrdiff_t>(random() % 3), rows.end() - at);
      std::generate_n(std::inserter(rows, rows.erase(at, at + removed)), step % 3, new_row);
      if (random() % 8 == 0)
        std::ranges::rotate(rows, rows.begin() + std::ssize(rows) / 3);
      subject.compare();
    }
  }
}

TEST(render_shared, equals_plain_rendering_after_random_changes) {
  compare_after_changes<catalog_nodes, m::Node>(m::Nodes::kNodesFieldNumber, 40);
  compare_after_changes<catalog_service, m::ServiceNode>(m::ServiceNodes::kNodesFieldNumber, 2);
  compare_after_changes<health_service, m::CheckServiceNode>(
      m::ServiceHealth::kInstancesFieldNumber, 2);
  compare_after_changes<health_state, m::HealthCheck>(m::HealthChecks::kChecksFieldNumber, 2);
  m::KvEntries page;
  page.set_last("a/b");
  compare_after_changes<kv_list, m::KvEntry>(m::KvEntries::kEntriesFieldNumber, 6, page);
}

TEST(render_shared, leaves_other_forms_to_the_endpoint) {
  compare_after_changes<kv_read, m::KvEntry>(m::KvEntries::kEntriesFieldNumber, 0);
  m::ServiceHealth changes;
  changes.mutable_meta()->set_only_changes(true);
  compare_after_changes<health_service, m::CheckServiceNode>(
      m::ServiceHealth::kInstancesFieldNumber, 0, changes);
}

actors::row_ptr instance_row_of(std::size_t number) {
  auto row = std::make_unique<m::CheckServiceNode>();
  row->mutable_node()->set_address("10.0.0." + std::to_string(number));
  row->mutable_service()->set_id("web-" + std::to_string(number));
  row->add_checks()->set_modify_index(number);
  return std::make_shared<const actors::shared_row>(std::move(row));
}

changing_list compressed_instances(std::size_t count) {
  changing_list made{renderer_of<health_service>,
                     m::ServiceHealth::default_instance(),
                     {m::ServiceHealth::kInstancesFieldNumber}};
  made.request.takes_gzip = true;
  while (made.list.rows.size() < count)
    made.list.rows.push_back(instance_row_of(made.list.rows.size()));
  return made;
}

// So each segment is once the first, once the last, and once loses its dictionary.
TEST(render_shared, stays_right_wherever_a_list_is_cut_or_changed) {
  auto whole = compressed_instances(110);
  ASSERT_GE(segments_of(whole.shared()).size(), 4U);
  for (int at = 0; at < 110; ++at) {
    SCOPED_TRACE(at);
    auto head = whole;
    head.list.rows.resize(at);
    head.compare();
    auto tail = whole;
    tail.list.rows.erase(tail.list.rows.begin(), tail.list.rows.begin() + at);
    tail.compare();
    auto changed = whole;
    changed.list.rows[at] = instance_row_of(1'000'000);
    changed.compare();
  }
}

TEST(render_shared, compresses_only_near_a_change_and_nearly_as_well) {
  auto subject = compressed_instances(1000);
  auto& rows = subject.list.rows;
  std::mt19937_64 random{1};
  auto before = subject.shared();
  for (std::size_t step = 0; step < 300; ++step) {
    const auto at = rows.begin() + static_cast<std::ptrdiff_t>(random() % rows.size());
    if (step % 3 == 0)
      rows.insert(step % 2 == 0 ? at : rows.end(), instance_row_of(step));
    else
      rows.erase(at);
    const auto after = subject.shared();
    const auto old = segments_of(before);
    const auto made = std::ranges::count_if(segments_of(after), [&](auto each) {
      return std::ranges::find(old, each.data(), &std::string_view::data) == old.end();
    });
    ASSERT_LE(made, 5) << step;  // with gzip's header and trailer
    before = after;
  }
  subject.compare();
  EXPECT_GT(segments_of(before).size(), 15U);
  EXPECT_LT(before.body_size(), subject.plain().body_size() * 115 / 100);
  EXPECT_EQ(rows.front().use_count(), 1);
}

}  // namespace
}  // namespace troupe::gateway::shared_response_test
